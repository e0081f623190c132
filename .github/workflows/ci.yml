# Every change has to pass .ci/run, which also checks the workspace for ARM64.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: [lints, tests, live]
    # The script installs Debian's packages. The tests need namespaces, ptrace and /dev/fuse, which only a privileged container has.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - run: rustup component add clippy rustfmt
      - name: Let ordinary users create namespaces
        run: echo 0 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - run: .ci/run ${{ matrix.part }}
