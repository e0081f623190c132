name: raftcheck
description: Break your replicated store, and check what its clients saw
branding: { icon: zap, color: red }

inputs:
  store:
    description: Your store file, or the name of a built-in store. Leave it out if your suites name their store.
  suites:
    description: Files, folders or names of suites. Without this input, a hunt or a baseline, the gate of `raftcheck run` runs.
  hunt:
    description: How long to search with random faults after the suites, such as 5m. A finding that accepted.txt lists does not fail the job.
  baseline:
    description: A saved profile.json of your store. The store is profiled again, and a row that has become worse fails the job.
  arguments:
    description: More options for each command, such as `--nodes 3 --jobs 2`. They are split at spaces.
  hunt-arguments:
    description: More options for the hunt alone, such as `--without clock --fail-on-leaks`. They are split at spaces.
  node-files:
    description: Set it to true to add the logs and other files that the store has written to the artifact. They may hold secrets that raftcheck does not know.
    default: "false"
  part:
    description: The share of the work that this job of a matrix does, such as 2/5. A later job merges the parts.
  merge:
    description: Set it to true in the job after the matrix. It downloads the parts, and fails unless all of them have passed.
    default: "false"
  name:
    description: The beginning of the names of the parts' artifacts. If a workflow has several matrices, give each and its merge another name.
    default: raftcheck

outputs:
  runs:
    description: The folder with the run directories and junit.xml, which covers the suites, the profile and the hunt.
    value: ${{ steps.gate.outputs.runs }}

runs:
  using: composite
  steps:
    - id: source
      shell: bash
      run: |
        cd "$GITHUB_ACTION_PATH"
        digest=$(find . /etc/os-release -name .git -prune -o -xtype f -print0 | sort -z | xargs -0 sha256sum | sha256sum)
        echo "key=raftcheck-$RUNNER_ARCH-${digest%% *}" >>"$GITHUB_OUTPUT"
        # In a container, the expression `runner.temp` is a path of the host.
        echo "folder=$RUNNER_TEMP/raftcheck" >>"$GITHUB_OUTPUT"
    - id: cache
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.source.outputs.folder }}
        key: ${{ steps.source.outputs.key }}
    - if: steps.cache.outputs.cache-hit != 'true'
      shell: bash
      run: '"$GITHUB_ACTION_PATH/packaging/compile" "$RUNNER_TEMP/raftcheck"'
    # It is saved now, so that a job which finds a bug keeps the program too.
    - if: steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.source.outputs.folder }}
        key: ${{ steps.source.outputs.key }}
    # Ubuntu 24.04 forbids user namespaces by default. Your own runners are not changed.
    - if: runner.environment == 'github-hosted' && inputs.merge != 'true'
      shell: bash
      run: |
        switch=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
        if [ "$(cat "$switch" 2>/dev/null)" != 1 ]; then exit; fi
        # A container has root, and often no sudo or sysctl.
        if [ "$(id -u)" = 0 ]; then echo 0 >"$switch"; else echo 0 | sudo -n tee "$switch"; fi ||
          echo "::warning title=raftcheck::User namespaces may be forbidden here. Give a container 'options: --privileged'."
    - id: parts
      if: inputs.merge == 'true'
      shell: bash
      run: echo "folder=$(mktemp -d "$RUNNER_TEMP/raftcheck-parts-XXXXXX")" >>"$GITHUB_OUTPUT"
    - if: inputs.merge == 'true'
      uses: actions/download-artifact@v8
      with:
        pattern: ${{ inputs.name }}-part-*
        path: ${{ steps.parts.outputs.folder }}
    - id: gate
      shell: bash
      env:
        STORE: ${{ inputs.store }}
        SUITES: ${{ inputs.suites }}
        HUNT: ${{ inputs.hunt }}
        BASELINE: ${{ inputs.baseline }}
        ARGUMENTS: ${{ inputs.arguments }}
        HUNT_ARGUMENTS: ${{ inputs.hunt-arguments }}
        PART: ${{ inputs.part }}
        NAME: ${{ inputs.name }}
        NODE_FILES: ${{ inputs.node-files }}
        MERGE_FROM: ${{ steps.parts.outputs.folder }}
      run: |
        echo "$RUNNER_TEMP/raftcheck/bin" >>"$GITHUB_PATH"
        PATH="$RUNNER_TEMP/raftcheck/bin:$PATH" "$GITHUB_ACTION_PATH/packaging/gate"
    - if: ${{ !cancelled() && steps.gate.outputs.runs != '' }}
      uses: actions/upload-artifact@v7
      with:
        name: ${{ steps.gate.outputs.name }}
        # A job that is run again replaces its part. In the first attempt, two jobs with one part are a mistake.
        overwrite: ${{ github.run_attempt != '1' }}
        path: ${{ steps.gate.outputs.paths }}
