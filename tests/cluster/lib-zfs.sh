# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced after lib-qemu.sh. Builds Debian's zfs-dkms on the host for the kernel of HF_SUITE, which needs that kernel's compiler.

# hf_zfs_make VERSION: sets HF_ZFS, a directory with ZFS's programs and libraries, and with its modules for that kernel in modules/.
hf_zfs_make() {
	local version=$1
	hf_sources_find
	hf_cached zfs hf_zfs_build "$version"
	# shellcheck disable=SC2034 # for the scenario
	HF_ZFS=$HF_CACHED
}

hf_zfs_build() {
	local src=$1.src/usr/src
	mkdir -p "$1/modules" "$1.src"
	sed -E 's/^(deb |Components:).*/& contrib/' "$HF_SOURCES" >"$1.src/${HF_SOURCES##*/}"
	HF_SOURCES=$1.src/${HF_SOURCES##*/} hf_apt_begin "$1.apt"
	hf_apt_unpack "$1" zfsutils-linux lib{nvpair3,uutil3,zfs4}linux
	rm "$HF_DEBS"/*.deb
	hf_apt_unpack "$1.src" zfs-dkms "linux-headers-${version%-amd64}"-{amd64,common} "linux-kbuild-${version%.*}"
	sed -i "s,/usr/src,$src," "$src/linux-headers-$version/Makefile"
	# Debug information would take much of the time.
	sed -i /^CONFIG_DEBUG_INFO/d "$src/linux-headers-$version/include/config/auto.conf"
	cd "$src"/zfs-* || return
	TEST_JOBS=1 nice -n 19 ./configure --with-config=kernel --with-linux="$src/linux-headers-${version%-amd64}-common" \
		--with-linux-obj="$src/linux-headers-$version"
	nice -n 19 make -j1
	cp module/*/*.ko "$1/modules"
}
