# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by lib.sh. Builds the helper programs and the guests' kernels and roots once, and keeps them in a cache.

# Guests are Debian 12 on every host: the guides describe its programs.
HF_SUITE=bookworm
# `full` (guest-packages), or `small`, `systemd`, `stores`, `shares` or `debian13` (guest-packages-KIND). Set it before a guest boots.
HF_ROOT_KIND=full

# hf_cached NAME BUILD INPUT: sets HF_CACHED to the directory NAME-HASH in the cache, where HASH is that of the text INPUT and of
# the function BUILD. If it is not there, calls `BUILD DIR` to fill it. Other runs that need it wait meanwhile. A failure of BUILD
# fails the scenario.
hf_cached() {
	HF_CACHED=$HF_CACHE/$1-$( (echo "$3"; declare -f "$2") | sha256sum | cut -c1-16)
	[ ! -d "$HF_CACHED" ] || return 0
	mkdir -p "$HF_CACHE"
	say "making $HF_CACHED (only once)"
	# In the background, because `( ... ) || fail` would switch off `set -e` inside.
	(
		flock 9
		[ ! -d "$HF_CACHED" ] || exit 0
		exec >"$HF_CACHED.log" 2>&1
		rm -rf --one-file-system "$HF_CACHED".new*
		mkdir -m 755 "$HF_CACHED.new"
		"$2" "$HF_CACHED.new"
		mv -T "$HF_CACHED.new" "$HF_CACHED"
		rm -rf "$HF_CACHED".new* "$HF_CACHED.log"
	) 9>"$HF_CACHE/$1.lock" &
	wait $! || { tail -n 20 "$HF_CACHED.log" >&2; fail "cannot make $HF_CACHED"; }
}

# hf_tools_make: sets HF_TOOLS, a directory with the C programs of this directory.
hf_tools_make() {
	hf_cached tools hf_tools_build "$(cat "$HF_DIR"/*.[ch])"
	HF_TOOLS=$HF_CACHED
}

hf_tools_build() {
	local tool flags=(-std=gnu23 -D_GNU_SOURCE -O2 -g -Wall -Wextra -Wno-unused-parameter)
	gcc "${flags[@]}" -c -o "$1.o" "$HF_DIR/stamp.c"
	for tool in stamp-dev fenced pause clusdisk; do
		gcc "${flags[@]}" -static -o "$1/$tool" "$HF_DIR/$tool.c" "$1.o" -lpthread
	done
	gcc "${flags[@]}" -o "$1/stamp-iscsi" "$HF_DIR/stamp-iscsi.c" "$1.o" -liscsi
	gcc "${flags[@]}" -shared -fPIC -o "$1/uml-shim.so" "$HF_DIR/uml-shim.c"
}

# ---- packages of HF_SUITE

# hf_sources_find: sets HF_SOURCES to the host's file with Debian's mirrors, and HF_HOST_SUITE to the release that it names.
hf_sources_find() {
	# shellcheck source=/dev/null
	HF_HOST_SUITE=$(. /etc/os-release && [ "$ID" = debian ] && echo "${VERSION_CODENAME:-}") || :
	HF_SOURCES=$(grep -lsE "^(deb|Suites:) (.* )?$HF_HOST_SUITE( |\$)" /etc/apt/sources.list.d/*debian.sources /etc/apt/sources.list |
		head -n 1) || :
	[ -n "$HF_HOST_SUITE" ] && [ -n "$HF_SOURCES" ] || skip "no Debian package sources for the guests"
}

# hf_sources_write DIR: writes the host's sources with HF_SUITE in place of its own release into DIR, and prints the file's name.
hf_sources_write() {
	local file=$1/${HF_SOURCES##*/}
	mkdir -p "$1"
	sed -E "/^deb(-src)? .*(cdrom:|-backports)/d; /^Suites:/s/ [a-z]+-backports[a-z-]*//g; s/ $HF_HOST_SUITE\\b/ $HF_SUITE/g" \
		"$HF_SOURCES" >"$file"
	echo "$file"
}

# hf_apt_begin DIR: from now on apt in this shell knows only HF_SUITE, sees nothing as installed, and keeps all its files in DIR.
hf_apt_begin() {
	mkdir -p "$1"/{etc/apt/{apt.conf.d,preferences.d},var/lib/apt/lists/partial,var/cache/apt/archives/partial}
	hf_sources_write "$1/etc/apt/sources.list.d"
	: >"$1/status"
	export APT_CONFIG=$1/apt.conf
	cat >"$APT_CONFIG" <<-EOF
		Dir "$1";
		Dir::State::status "$1/status";
		Dir::Etc::TrustedParts "/etc/apt/trusted.gpg.d";
		Dir::Cache::srcpkgcache "";
		Acquire::Languages "none";
		APT::Install-Recommends "false";
		APT::Sandbox::User "root";
	EOF
	HF_DEBS=$1/var/cache/apt/archives
	apt-get -q --error-on=any update
}

# hf_apt_unpack DIR PACKAGE...: downloads these packages without their dependencies. Unpacks them into DIR, and also those that apt
# has downloaded before. Runs none of their scripts.
hf_apt_unpack() {
	local deb
	(cd "$HF_DEBS" && apt-get -q download "${@:2}")
	for deb in "$HF_DEBS"/*.deb; do
		dpkg-deb --fsys-tarfile "$deb" |
			tar -x -C "$1" --keep-directory-symlink --exclude={./usr/share/{doc,info,locale,man},./usr/lib/x86_64-linux-gnu/gconv}
	done
}

# hf_third_vote_make SUITE: sets HF_CACHED to a directory with the programs that third-vote.sh adds to its guests.
hf_third_vote_make() {
	hf_sources_find
	HF_SUITE=$1 hf_cached third-vote hf_third_vote_build "$1"
}

hf_third_vote_build() {
	hf_apt_begin "$1.apt"
	case $HF_SUITE in
	bookworm) hf_apt_unpack "$1" corosync-qdevice corosync-qnetd libnss3-tools ;;
	*) hf_apt_unpack "$1" corosync-qdevice sbd libaio1t64 ;;
	esac
}

# hf_targetcli_make: sets HF_CACHED to a directory with LIO's tools, to be added to the full root.
hf_targetcli_make() {
	hf_sources_find
	hf_cached targetcli hf_targetcli_build "$HF_SUITE"
}

hf_targetcli_build() {
	hf_apt_begin "$1.apt"
	hf_apt_unpack "$1" targetcli-fb python3-{configshell-fb,rtslib-fb,pyudev,six,pyparsing,urwid,gi} gir1.2-glib-2.0 libgirepository-1.0-1
}

# hf_mdadm_make: sets HF_CACHED to a directory with mdadm and its udev rules.
hf_mdadm_make() {
	hf_sources_find
	hf_cached mdadm hf_mdadm_build "$HF_SUITE"
}

hf_mdadm_build() {
	hf_apt_begin "$1.apt"
	hf_apt_unpack "$1" mdadm
}

# hf_lvmlockd_make: sets HF_CACHED to a directory with lvmlockd and sanlock, to be added to the root `host`.
hf_lvmlockd_make() {
	hf_sources_find
	hf_cached lvmlockd hf_lvmlockd_build "$HF_SUITE"
}

hf_lvmlockd_build() {
	hf_apt_begin "$1.apt"
	hf_apt_unpack "$1" lvm2-lockd sanlock libsanlock1 libsanlock-client1 libdlm3
}

# ---- the guests' kernels

# hf_linux_default VERSION: selects this version of User-Mode Linux, unless HF_LINUX is set. Call it before a guest boots.
hf_linux_default() {
	HF_LINUX=${HF_LINUX:-$1}
}

# hf_uml_make: sets HF_UML to a directory with linux.uml of HF_LINUX, its modules/, and its C library in glibc/.
hf_uml_make() {
	local suite
	hf_linux_default 6.12
	case $HF_LINUX in
	6.1) suite=bookworm ;;
	6.12) suite=trixie ;;
	*) fail "HF_LINUX is $HF_LINUX, expected 6.1 or 6.12" ;;
	esac
	hf_sources_find
	HF_SUITE=$suite hf_cached "uml-$HF_LINUX" hf_uml_build "$suite $(declare -f hf_apt_unpack)"
	HF_UML=$HF_CACHED
}

# The host's C library may be too old. The kernel cannot be started as an argument of another loader, because it needs its heap right
# after its data, and executes itself to reboot. So its ELF interpreter becomes a relative path of the same length.
hf_uml_build() {
	mkdir -p "$1.deb/usr/lib" "$1/glibc"
	ln -s usr/lib "$1.deb/lib"
	hf_apt_begin "$1.apt"
	hf_apt_unpack "$1.deb" user-mode-linux libc6
	mv "$1.deb"/usr/{bin/linux.uml,lib/uml/modules} "$1/"
	mv "$1.deb"/lib/x86_64-linux-gnu/{ld-linux-x86-64.so.2,libc.so.6} "$1/glibc/"
	LC_ALL=C sed -i '0,\,/lib64/ld-linux,s,,glibc//ld-linux,' "$1/linux.uml"
	setarch -R env -C "$1" LD_LIBRARY_PATH=glibc ./linux.uml --version
}

# ---- the guests' root file systems

# hf_root_make: sets HF_ROOT, the guests' root file system of HF_ROOT_KIND.
hf_root_make() {
	hf_sources_find
	hf_cached "root-$HF_ROOT_KIND" "hf_root_build_$HF_ROOT_KIND" \
		"$HF_SUITE $(hf_root_packages; declare -f hf_apt_unpack hf_root_unpack hf_root_finish)"
	HF_ROOT=$HF_CACHED
}

hf_root_packages() {
	local list=guest-packages
	[ "$HF_ROOT_KIND" = full ] || list+=-$HF_ROOT_KIND
	sed 's/#.*//' "$HF_DIR/$list" | xargs
}

hf_root_build_full() {
	local thin=(--dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*'
		--dpkgopt='path-exclude=/usr/share/doc/*' --aptopt='Acquire::Languages "none"'
		--aptopt='APT::Install-Recommends "false"' --dpkgopt=force-unsafe-io)
	unshare --mount mmdebstrap --variant=minbase --mode=root --include="$(hf_root_packages)" "${thin[@]}" \
		"$HF_SUITE" "$1" "$(hf_sources_write "$1.apt")"
	hf_root_finish "$1"
}

hf_root_build_systemd() {
	hf_root_build_full "$1"
}

hf_root_build_host() {
	hf_root_build_full "$1"
}

hf_root_build_debian13() {
	HF_SUITE=trixie hf_root_build_full "$1"
}

# hf_root_unpack DIR PACKAGE...: only unpacks the root's packages, which takes a fraction of the processor time, and these without
# their dependencies.
hf_root_unpack() {
	local dir
	for dir in bin sbin lib lib64; do
		mkdir -p "$1/usr/$dir"
		ln -s "usr/$dir" "$1/$dir"
	done
	hf_apt_begin "$1.apt"
	hf_root_packages | xargs apt-get -qy --download-only install
	hf_apt_unpack "$@"
	# What the scripts of the packages would do, as far as guests need it.
	mkdir -p "$1"/{media,mnt}
	ln -s /run "$1/var/run"
	cp "$1/usr/share/base-passwd/passwd.master" "$1/etc/passwd"
	cp "$1/usr/share/base-passwd/group.master" "$1/etc/group"
	ln -s mawk "$1/usr/bin/awk"
	chroot "$1" /sbin/ldconfig
}

# Most dependencies of fence-agents are for other agents than fence_scsi.
hf_root_build_small() {
	hf_root_unpack "$1" fence-agents
	# This leaves the compiled modules in the root.
	chroot "$1" /usr/sbin/fence_scsi -o metadata
	hf_root_finish "$1"
}

# Only for guests in QEMU. guest-init needs the directory /etc/iscsi of open-iscsi.
hf_root_build_stores() {
	hf_root_unpack "$1" open-iscsi
}

hf_root_build_shares() {
	hf_root_unpack "$1" open-iscsi
	hf_root_finish "$1"
}

# The hostfs of 6.12 accepts a bare path as its option only from mount(2), which Debian 13's mount does not use by default.
hf_root_finish() {
	mkdir -p "$1/lib/modules"
	cat >"$1/hf-boot" <<-'EOF'
		#!/bin/sh
		mount -t proc proc /proc
		LIBMOUNT_FORCE_MOUNT2=always mount -t hostfs -o "$HF_SHARE" none /mnt
		exec /bin/bash /mnt/guest-init
	EOF
	chmod +x "$1/hf-boot"
}
