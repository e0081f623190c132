# A tag such as v0.5.0 builds the packages, tests them, and drafts a release.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    # Set these variables in the settings of the repository. They name the maintainer of the Debian package.
    env:
      DEBFULLNAME: ${{ vars.DEBFULLNAME }}
      DEBEMAIL: ${{ vars.DEBEMAIL }}
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - run: rustup toolchain install 1.100 --profile minimal --no-self-update && rustup default 1.100
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: packaging/build target/packages
      - name: The tag is the version of the program
        run: test "$(target/packages/raftcheck-x86_64-linux --version)" = "raftcheck ${GITHUB_REF_NAME#v}"
      - run: packaging/test target/packages
      - name: The same program with musl
        run: |
          sudo apt-get install -y musl-tools
          rustup target add x86_64-unknown-linux-musl
          packaging/build target/musl musl
          packaging/test target/musl
          cp target/musl/raftcheck-x86_64-linux target/packages/raftcheck-x86_64-linux-musl
          cp target/musl/raftcheck-copyright.txt target/packages/raftcheck-musl-copyright.txt
          cd target/packages && sha256sum raftcheck*musl* >>SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" target/packages/* --draft --notes-file CHANGELOG.md
        env:
          GH_TOKEN: ${{ github.token }}
