# shellcheck shell=bash
# The functions that .ci/run and .ci/slow share.

# No test is skipped for lack of a program or a device.
export RAFTCHECK_TEST_ALL=1

announce() { printf '\n== %s (after %d s)\n' "$*" "$SECONDS"; }

# Installs the Debian packages that the live tests need, and these further ones.
install_packages() {
    local packages=(etcd-server etcd-client redis-server postgresql mariadb-server default-jdk-headless python3 python3-venv chromium strace g++ golang-go lld mold "$@") installed
    installed=$(dpkg-query -Wf '${db:Status-Status}\n' "${packages[@]}" 2>/dev/null | grep -cx installed || true)
    if [ "$installed" = "${#packages[@]}" ]; then return; fi
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
    # The packages may start servers of their own, but the tests start theirs.
    for server in etcd nats-server redis-server postgresql mariadb; do service "$server" stop >/dev/null 2>&1 || true; done
}
