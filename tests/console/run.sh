#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web console in Chromium. Cockpit and Holdfast are installed in a Debian root file system with its own processes and network, in which
# tests/package/systemctl stands in for systemd. Screenshots stay in BUILD/console/SUITE.
#
#	run.sh BUILD SUITE FILE [CLASS[.TEST]...]
#
# SUITE is a Debian release, which gets `make install`; or "packages": this machine's release with the packages of `make prepare-rest`.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=../platforms/roots.sh
. tests/platforms/roots.sh
build=$1 suite=$2
in_root() { chroot "$HF_ROOT" env -i PATH=/usr/sbin:/usr/bin LC_ALL=C.UTF-8 "$@"; }

if [ -z "${HF_ROOT:-}" ]; then
	if [ "$(id -u)" != 0 ] || ! hash chromium mmdebstrap || [ ! -d "$build/console/source/dist" ]; then
		printf '%s\n' "SKIP all of it: needs root, and make prepare-rest" "0 passed, 0 failed, 1 skipped"
		exit
	fi
	tmp=$(mktemp -d -p /var/tmp)
	trap 'rm -rf --one-file-system "$tmp"' EXIT
	release=${suite/packages/$(host_suite)}
	packages=cockpit-ws,cockpit-bridge,cockpit-system,dbus,sudo,ca-certificates,curl,passwd,openssh-client,python3
	[ "$release" != "$(host_suite)" ] || packages+=,$(library_packages "$build/holdfastd")
	root_make "$tmp/root" "$release" --include="$packages" > "$tmp/log" 2>&1 || { tail "$tmp/log"; exit 1; }
	HF_ROOT=$tmp/root unshare --mount --net --uts --pid --fork --mount-proc --kill-child tests/console/run.sh "$@"
	exit
fi

mount --bind "$HF_ROOT" "$HF_ROOT"
mount -t proc proc "$HF_ROOT/proc"
mount --rbind /dev "$HF_ROOT/dev"
mount -t tmpfs tmpfs "$HF_ROOT/mnt"	# for backups
hostname storage
echo "127.0.0.1 localhost storage" > "$HF_ROOT/etc/hosts"
ip link set lo up
ip link add net1 type veth peer name net2
for n in 1 2; do
	ip address add "10.77.$n.5/24" dev "net$n"
	ip link set "net$n" up
done
install tests/package/systemctl "$HF_ROOT/usr/bin/systemctl"

if [ "$suite" = packages ]; then
	lintian --allow-root --fail-on error,warning "$build"/console/*.deb
	cp "$build"/package/deb/holdfast_*.deb "$build"/console/*.deb "$HF_ROOT/tmp"
	in_root sh -c 'dpkg -i /tmp/*.deb'
else
	make -s -o all B="$build" DESTDIR="$HF_ROOT" PREFIX=/usr install
	cp -r "$build/console/source/dist" "$HF_ROOT/usr/share/cockpit/holdfast"
	in_root systemd-sysusers holdfast.conf 2> /dev/null
	mkdir -m 700 "$HF_ROOT/etc/holdfast"
	# Another release may lack the libraries of this build.
	ldd "$build/holdfastd" | awk '$3 ~ "^/" { print $3 }' | while read -r library; do
		[ -e "$HF_ROOT$library" ] || cp "$library" "$HF_ROOT$library"
	done
fi
HF_PICTURES=$build/console/$suite PYTHONPATH=tests/api:tests/daemon:tests/commands:tests/page HF_BUILD=$build HF_PORTS="3260 9090" \
	/usr/bin/python3 -B "tests/console/$3.py" "${@:4}"
