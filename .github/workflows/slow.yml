# The parts of .ci/slow, once a week. They measure nothing: `cargo xtask measure` does that, on a quiet machine.
name: slow
on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: slow-${{ github.ref }}
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        part: [release, suites, tests, arm64]
    # The tests need namespaces, ptrace, /dev/fuse and a loop device, which only a privileged container has.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    steps:
      # The upgrade builds the first release from the history.
      - uses: actions/checkout@v7
        with: { persist-credentials: false, fetch-depth: 0 }
      - name: Let git use a checkout that another user owns
        run: git config --system --add safe.directory '*'
      - name: Let ordinary users create namespaces
        run: echo 0 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - run: .ci/slow ${{ matrix.part }}
