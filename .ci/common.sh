# shellcheck shell=bash
# The functions that .ci/run and .ci/slow share.

# No test is skipped for lack of a program or a device.
export RAFTCHECK_TEST_ALL=1

announce() { printf '\n== %s (after %d s)\n' "$*" "$SECONDS"; }

# Installs these Debian packages, unless all of them are there.
install_missing() {
    if has_packages "$@"; then return; fi
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
}

has_packages() { [ "$(dpkg-query -Wf '${db:Status-Status}\n' "$@" 2>/dev/null | grep -cx installed)" = $# ]; }

# Installs the Debian packages that the live tests need, and these further ones.
install_packages() {
    local packages=(etcd-server etcd-client redis-server postgresql mariadb-server default-jdk-headless python3 python3-venv chromium strace g++ golang-go lld mold "$@")
    if has_packages "${packages[@]}"; then return; fi
    install_missing "${packages[@]}"
    # The packages may start servers of their own, but the tests start theirs.
    for server in etcd nats-server redis-server postgresql mariadb; do service "$server" stop >/dev/null 2>&1 || true; done
}

ARM64=aarch64-unknown-linux-gnu

# Installs what a build for ARM64 needs, and these further Debian packages. Even a check needs the C compiler, for the crate `ring`.
prepare_for_arm64() {
    install_missing gcc-aarch64-linux-gnu libc6-dev-arm64-cross "$@"
    rustup target add "$ARM64"
    export CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=aarch64-linux-gnu-gcc
}

check_arm64() { CARGO_BUILD_WARNINGS=deny cargo check --quiet --workspace --target "$ARM64"; }
