# Shared by the scripts of Tools; sourced, not run.

say() { printf '%s\n' "$*" >&2; }
fail() { say "$(basename "$0"): $*"; exit 1; }

# Runs a command as root: directly, or with sudo.
as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

# A new machine often fetches its lists just now. `apt-get update` can't wait for their lock, so it is tried for ten minutes.
update_package_lists() {
    for _ in $(seq 600); do
        said=$(as_root env LC_ALL=C apt-get update -qq 2>&1) && return 0
        case $said in *"Could not get lock"*) sleep 1 ;; *) break ;; esac
    done
    fail "apt-get update failed: $said"
}

# Installs the named Debian packages that are missing, without starting any of their services.
need_packages() {
    missing=""
    # One query for all: each reads the whole database.
    installed=$(dpkg-query -W -f '${Status} ${Package},' "$@" 2>/dev/null) || true
    for package in "$@"; do
        case $installed in *"ok installed $package,"*) ;; *) missing="$missing $package" ;; esac
    done
    [ -z "$missing" ] && return 0
    say "installing from Debian:$missing"
    command -v apt-get >/dev/null || fail "these packages are missing and there is no apt-get:$missing"
    update_package_lists
    policy=/usr/sbin/policy-rc.d made=no
    # A policy file left by an interrupted run would keep all of this machine's services from starting.
    grep -qs '^# Made by Conclave' $policy && as_root rm -f $policy
    [ -e $policy ] || {
        made=yes
        printf '#!/bin/sh\n# Made by Conclave, for a moment.\nexit 101\n' | as_root tee $policy >/dev/null
        as_root chmod 755 $policy
    }
    # A new machine often installs its updates just now, and holds the lock.
    # shellcheck disable=SC2086
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
        -o DPkg::Lock::Timeout=600 $missing >/dev/null
    code=$?
    [ $made = yes ] && as_root rm -f $policy
    [ $code -eq 0 ] || fail "apt-get could not install:$missing"
}

# Makes a minimal Debian in the folder $1, with the comma-separated packages $2 and this machine's way to the mirrors.
# The log is $3. It is Debian 12, unless $4 names another suite, and for this machine, unless $5 names another architecture.
bootstrap_debian() {
    need_packages debootstrap
    rm -rf --one-file-system "$1"
    # An interrupted run would leave its /proc mounted, and the next could not remove the folder.
    unshare --mount debootstrap --variant=minbase --include="$2" ${5:+"--arch=$5"} "${4:-bookworm}" "$1" >"$3" 2>&1 || { tail -n 5 "$3" >&2; fail "debootstrap failed"; }
    grep -rhsE '^ *Acquire::(https?|Check)' /etc/apt/apt.conf /etc/apt/apt.conf.d >"$1/etc/apt/apt.conf.d/90machine" || true
}

# Lets this machine start programs for arm64, as Debian's package does by itself where systemd runs.
need_arm64_emulation() {
    local formats=/proc/sys/fs/binfmt_misc
    need_packages qemu-user-static
    { [ -e $formats/register ] || as_root mount -t binfmt_misc binfmt_misc $formats; } &&
        { [ -e $formats/qemu-aarch64 ] || as_root tee $formats/register </usr/lib/binfmt.d/qemu-aarch64.conf >/dev/null; } ||
        fail "this kernel can't start programs for another processor"
}

# Prints the files below the given paths that contain a line of standard input. Running programs rename and remove files
# during the search, which is no error.
files_containing() {
    { LC_ALL=C grep -rlF -D skip -f - "$@" 2>&1 >&3 | grep -v ': No such file or directory$' >&2; } 3>&1 || true
}

# Tells the step of Tools/test that this script runs in, if any, to call `Tools/$1 stop $2` should the folder $2 be left.
stop_with_step() { [ -z "${CONCLAVE_STEP_FIXTURES:-}" ] || printf '%s %s\n' "$1" "$2" >>"$CONCLAVE_STEP_FIXTURES"; }

# Prints the fingerprint of the secret key that $1 names. A name must fit only one, or hosts would be told to trust several.
signing_key() {
    local found
    # shellcheck disable=SC2086
    need_packages $SIGNING_PACKAGES
    found=$(gpg --batch --with-colons --list-secret-keys -- "$1" 2>/dev/null |
        awk -F : '$1 == "fpr" && previous == "sec" { print $10 } { previous = $1 }') || true
    [ -n "$found" ] || fail "gpg has no secret key $1; see gpg --list-secret-keys"
    [ "$(echo "$found" | wc -l)" -eq 1 ] || fail "gpg has several secret keys for $1; give the fingerprint of one"
    ! gpg --batch --with-colons --list-secret-keys "$found" 2>/dev/null | grep -E '^sec:[er]:' >/dev/null ||
        fail "the key $1 has expired or was revoked; extend it with gpg --quick-set-expire, or use another"
    echo "$found"
}

# Signs with the key $1; the other arguments are gpg's.
sign_with() { gpg --batch --yes --digest-algo SHA512 --local-user "$@" || fail "gpg could not sign with the key $1"; }

need_swift() {
    command -v swift >/dev/null || fail "swift is not on the PATH; Conclave needs Swift 6.3 (https://swift.org/install)"
    case "$(swift --version 2>&1)" in
    *"Swift version 6."[3-9]*) ;;
    *) fail "Conclave needs Swift 6.3 or later; here is: $(swift --version 2>&1 | head -n 1)" ;;
    esac
}

# g++ is needed for its library: a program with Swift's runtime built in links against it.
BUILD_PACKAGES="libsodium-dev liblz4-dev zlib1g-dev libuv1-dev libyaml-dev libseccomp-dev libmicrohttpd-dev pkg-config g++ libc6-dev"
BUILD_PACKAGES="$BUILD_PACKAGES libcurl4-openssl-dev"
PACKAGE_PACKAGES="dpkg-dev binutils python3"
# What the client's image has of Debian.
PACKAGE_PACKAGES="$PACKAGE_PACKAGES busybox-static ca-certificates curl openssh-client socat tini"
SIGNING_PACKAGES="gpg gpg-agent"
SITE_PACKAGES="mkdocs mkdocs-material"
RUN_PACKAGES="bubblewrap nftables iproute2 conntrack wireguard-tools wireguard-go tzdata"
ROTATION_PACKAGES="curl postgresql nginx openssl inotify-tools"
ORACLE_PACKAGES="libprotobuf-dev protobuf-compiler"
TEST_PACKAGES="protobuf-compiler e2fsprogs iproute2 nftables procps python3 python3-venv git openssh-client openssl xz-utils"
# The shells whose completion is tested, and the programs that the manual's examples run.
TEST_PACKAGES="$TEST_PACKAGES zsh fish man-db curl inotify-tools redis-server python3-redis"
# A user of the volume plugin.
TEST_PACKAGES="$TEST_PACKAGES docker-compose"
# dig, the client of the DNS responder.
TEST_PACKAGES="$TEST_PACKAGES bind9-dnsutils"
# The servers whose certificates are rotated.
TEST_PACKAGES="$TEST_PACKAGES nginx haproxy"
# The programs that values are taken from, and an ACME server for certbot.
TEST_PACKAGES="$TEST_PACKAGES age certbot pebble"
# A UDP server for the tasks, and a resolver for their hosts.
TEST_PACKAGES="$TEST_PACKAGES socat dnsmasq-base"
# What makes and signs the package, and systemd's programs.
TEST_PACKAGES="$TEST_PACKAGES $PACKAGE_PACKAGES $SIGNING_PACKAGES gpgv systemd-container"
# Only for Tools/test --all: the languages of the manual's examples, the databases whose passwords are rotated beside Redis,
# and what tests the package, its booted hosts, its metrics, its page and its manual.
HEAVY_TEST_PACKAGES="golang-go default-jdk-headless nodejs postgresql mariadb-server-core mariadb-client-core"
HEAVY_TEST_PACKAGES="$HEAVY_TEST_PACKAGES python3-yaml pgbouncer lintian debootstrap prometheus chromium $SITE_PACKAGES"
# Public certificates, and managers that unlock without a person.
HEAVY_TEST_PACKAGES="$HEAVY_TEST_PACKAGES lego swtpm clevis clevis-tpm2 libtss2-tcti-swtpm0 tang"
# Dumps, and their copy to another machine. Dropbear's programs come without a service that would listen on this one.
HEAVY_TEST_PACKAGES="$HEAVY_TEST_PACKAGES mariadb-client restic dropbear-bin openssh-sftp-server"
# A provider for single sign-on. Its package's setup fails unless it has a kind of database.
HEAVY_TEST_PACKAGES="$HEAVY_TEST_PACKAGES dbconfig-sqlite3 glewlwyd"
# Applications that save their login, or pool their connections.
HEAVY_TEST_PACKAGES="$HEAVY_TEST_PACKAGES php-cli php-pgsql"
# The packages of the container engines that Tools/engine runs, each after the program that shows whether it is
# installed. Debian's Podman only recommends catatonit, a container's first process with `init: true`. Podman's DNS
# service is left out: all Podmans of a machine would share it.
ENGINE_PACKAGES="dockerd=docker.io podman=podman catatonit=catatonit netavark=netavark runc=runc iptables=iptables busybox=busybox-static curl=curl ip=iproute2"

# Installs the engines that are missing, and with them the named packages.
need_engines() {
    missing=""
    for pair in $ENGINE_PACKAGES; do
        PATH=$PATH:/usr/sbin:/sbin:/usr/lib/podman command -v "${pair%%=*}" >/dev/null || missing="$missing ${pair#*=}"
    done
    # shellcheck disable=SC2086
    need_packages "$@" $missing
}
