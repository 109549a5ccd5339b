#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Holdfast builds, without a warning, and its tests run on other systems and with other compilers than this machine's.
#
#	tests/platforms/run.sh NAME
#
#	debian12, debian13	the README's commands on a fresh machine; the installed package serves a disk (root, downloads)
#	check13			`make check` as an ordinary user of a fresh Debian 13, with only its own packages (root, downloads)
#	ceph18			the RBD backend and gateways with the Ceph of Debian 13 (root, downloads once)
#	unstable		the set-up of a pair and of gateways, from $HF_BUILD, with the Pacemaker and Ceph of Debian unstable (root, downloads)
#	arm64			the unit and wire tests of `make check`, cross-compiled, under qemu-user (root, downloads once)
#	gcc-O0, clang		compile the programs and the tests
#	oldest			builds and serves with the oldest version of each library (root, micromamba, downloads once)
#	python39		the tools of a pair with the Python of RHEL 9, from $HF_BUILD (root, micromamba, downloads once)
#	services		installing the tests' packages starts and enables no service (root, downloads)
#	restricted		the jobs of `make check`, from $HF_BUILD: as nobody, without io_uring, on a disk that is 90 % full (root)
#	no-apt			`make deps` on a system that is not Debian, and `make` with libraries that are too old
# shellcheck disable=SC2317 # `is` calls the functions
set -u -o pipefail
cd "$(dirname "$0")/../.." || exit 1
. tests/is.sh
. tests/soon.sh
. tests/platforms/roots.sh
unset MAKEFLAGS MAKELEVEL B
IQN=iqn.2026-11.com.example:cluster1
# Debian's GCC is too old, so its roots use the compiler that docs/install.md advises.
CLANG=clang-19
# Jobs that show that a build works. Together they call each library.
SERVING=(wire/data wire/data-epoll sg_persist daemon/{hosts,user,web} api/server doctor/healthy unit/{backend_read,ring,checksums})

end() {
	echo "$passed passed, $failed failed, $skipped skipped"
	[ "$failed" = 0 ]
	exit
}
# must NAME COMMAND...: like `is`, for a step without which the next ones make no sense.
must() {
	is "$@"
	[ "$failed" = 0 ] || end
}
need_root() { [ "$(id -u)" = 0 ] || { skip "all of it: needs root"; end; }; }
sources() { git ls-files --cached --others --exclude-standard -- "$@"; }
copy_sources() { mkdir "$1/src" && sources | tar -c --ignore-failed-read -T - | tar -x -C "$1/src"; }
packages() { sed -nE "s/^($1): //p" .ci/packages tests/*/packages | xargs; }
# libraries: prints the rows of those that tell pkg-config their version.
libraries() { sed -n '/libaio/d; s/^library: //p' .ci/packages; }

ready_or_ended() { grep -q state=ready "$1" || ! kill -0 "$2"; }
# serve ROOT SCRIPT DISK: the script starts a daemon. Writes to LUN 0 and reads it back, also from its file DISK. For a network namespace.
serve() {
	local log=$1/daemon.log url=iscsi://127.0.0.1/$IQN/0
	ip link set lo up && : > "$log" || return
	root_run "$1" "$2" >> "$log" 2>&1 &
	soon ready_or_ended "$log" $!
	cat "$log"
	timeout 120 qemu-io -f raw -c 'write -P 0x5a 1M 1M' -c flush -c 'read -P 0x5a 1M 1M' -c 'read -P 0 0 1M' "$url" &&
		timeout 120 qemu-io -f raw -r -U -c 'read -P 0x5a 1M 1M' "$1$3"
}
# serves ROOT SCRIPT DISK: serve() with a network and processes of its own; the daemon ends with them.
serves() {
	IQN=$IQN unshare --net --pid --fork --kill-child --mount-proc bash -c "$(declare -f serve ready_or_ended root_run soon); serve \"\$@\"" bash "$@"
}

debian() {
	local builder=$tmp/builder server=$tmp/server
	need_root
	must "a root with git, make and a compiler" root_make "$builder" "$1" --include=git,make,$CLANG,libc6-dev
	cp -a --reflink=auto "$builder" "$server"
	must "the sources are copied" copy_sources "$builder"
	must "make deb" root_run "$builder" "DEB_BUILD_OPTIONS=noautodbgsym DEB_CFLAGS_STRIP=-g CC=$CLANG make WERROR=1 deb"
	is "the release has every package of the tests" root_run "$builder" "apt-get --simulate install $(packages 'test|full|lint|san|ceph|kernels|rest')"
	# With the object files of the package, so that nothing is compiled twice.
	cp -a "$builder"/src/build/deb/holdfast-*/build/obj "$builder/src/build"
	is "make run serves a disk" serves "$builder" "CC=$CLANG make run" /src/run/data/csv.img

	# This root has none of the libraries, so the packages must depend on them.
	mkdir "$server/src"
	cp "$builder"/src/build/deb/*.deb "$server/src"
	rm "$server"/src/holdfast-proxmox_*.deb	# it depends on Proxmox VE, which Debian does not have
	cp -a "$builder/var/lib/apt/lists" "$server/var/lib/apt"
	must "the packages are installed" root_run "$server" 'apt-get -qy install ./*.deb'
	is "holdfast-doctor starts" root_run "$server" 'holdfast doctor --list'
	cat > "$server/etc/holdfast/holdfast.yaml" <<-END
		targets:
		  - name: $IQN
		    luns: [{lun: 0, name: csv, path: /srv/csv.img, size: 64M}]
	END
	is "the package serves a disk" serves "$server" 'mkdir -p /var/lib/holdfast /run/holdfast; holdfastd --check; holdfastd' /srv/csv.img
}

ceph18() {
	local root=$tmp/root test tools=jq,procps,libcunit1-dev,libiscsi-bin,qemu-utils,qemu-block-extra,python3-jsonschema,python3-yaml
	need_root
	must "a root with Ceph" root_make "$root" trixie --include="$(packages 'build|ceph' | tr ' ' ,),$tools,$CLANG"
	must "the sources are copied" copy_sources "$root"
	must "it is Ceph 18" root_run "$root" 'ceph-osd --version | grep "version 18\."'
	must "make" root_run "$root" "make -j$(nproc) WERROR=1 CC=$CLANG CFLAGS=-O0 all rbd-tests bench-tools"
	for test in 'rbd/run.sh build' 'gateways/setup.sh build' 'gateways/soak.sh build Gateways'; do
		is "$test" root_run "$root" "CC=$CLANG unshare --net sh -c 'ip link set lo up; tests/$test'"
	done
}

# beside ROOT COMMAND...: runs a test of this machine that calls programs in ROOT. The two share /dev, /proc and TMPDIR.
beside() {
	# shellcheck disable=SC2016 # the inner shell's arguments
	TMPDIR=$tmp/shared isolated unshare --mount --pid --fork --kill-child --mount-proc sh -ec \
		'mkdir -p "$TMPDIR" "$0$TMPDIR"; for at in /dev /proc "$TMPDIR"; do mount --rbind "$at" "$0$at"; done; "$@"' "$@"
}
# add_libraries ROOT PROGRAM...: copies those of their libraries that ROOT lacks from this machine.
add_libraries() {
	local library
	for library in $(ldd "${@:2}" | awk '$3 ~ "^/" { print $3 }' | sort -u); do
		[ -e "$1$library" ] || cp -L "$library" "$1$library" || return
	done
}
# The packages are only unpacked, and never cached, because unstable changes daily. The mirror may be as old as this machine's apt allows.
unstable() {
	local root=$tmp/root build=${HF_BUILD:-build} tools=base-files,bash,dash,coreutils,diffutils,findutils,grep,jq,mawk,sed,util-linux
	local programs=(holdfast holdfastd tests/gateways/{host,hammer,lease_clock.so})
	need_root
	must "the programs of unstable" root_bootstrap "$root" sid --variant=extract --aptopt="$(apt-config dump Acquire::Check-Valid-Until)" \
		--include="$tools,pacemaker-cli-utils,corosync,drbd-utils,ceph-mon,ceph-osd,ceph-common"
	ln -s mawk "$root/usr/bin/awk"
	echo 'root:x:0:0::/:' > "$root/etc/passwd"
	echo 'root:x:0:' > "$root/etc/group"
	must "the sources are copied" copy_sources "$root"
	mkdir "$root/src/build"
	tar -c -C "$build" "${programs[@]}" | tar -x -C "$root/src/build"
	must "the libraries of this build" add_libraries "$root" "${programs[@]/#/$build/}"
	root_run "$root" 'crm_verify --version | head -n 1; ceph-mon --version'
	HF_PROGRAMS_ROOT=$root is "a pair" beside "$root" tests/commands/run.sh "$build" pair_programs
	is "gateways with that librbd" offline "$root" 'tests/gateways/setup.sh build'
	is "a gateway with this machine's librbd" beside "$root" tests/platforms/old_librados.sh "$build" "$root"
}

# emulate PROGRAM...: replaces each with a script that runs it under QEMU. A handler in binfmt_misc would affect the whole machine.
emulate() {
	local program
	for program; do
		mv "$program" "$program.arm64" || return
		# shellcheck disable=SC2016 # the script's own arguments
		printf '#!/bin/sh\nexec qemu-aarch64 -0 "$0" "$0.arm64" "$@"\n' | install /dev/stdin "$program"
	done
}
arm64() {
	local root=$tmp/root cc="$CLANG --target=aarch64-linux-gnu" libraries jobs programs cpu
	need_root
	libraries=$(packages 'build|test' | tr ' ' '\n' | sed -n 's/-dev$/&:arm64/p' | paste -sd,)
	jobs=$(tests/check.py --shard quick --list unit wire | awk '{ print $2 }' | xargs)
	# shellcheck disable=SC2086 # one word for each job
	read -ra programs <<< "$(echo build/holdfast{,d,-api,-doctor,-tcmu}) $(tests/check.py --programs $jobs)"
	must "a root with a cross compiler" root_make "$root" bookworm --architectures="$(dpkg --print-architecture),arm64" \
		--include="make,pkgconf:arm64,$CLANG,gcc-aarch64-linux-gnu,$libraries,qemu-user,python3,iproute2,procps,jq,curl,e2fsprogs,xfsprogs"
	must "the sources are copied" copy_sources "$root"
	must "make" root_run "$root" "$cc -c tests/platforms/emulated_exec.c
		make -j$(nproc) WERROR=1 CFLAGS=-O2 CC='$cc' AR=aarch64-linux-gnu-ar \
		LDFLAGS='emulated_exec.o -Wl,--wrap=fexecve,--wrap=posix_spawnp' \
		PKG_CONFIG=aarch64-linux-gnu-pkg-config ${programs[*]}"
	must "the programs are wrapped" emulate "${programs[@]/#/$root/src/}"
	# ISA-L chooses its code by processor. QEMU logs each block of instructions before it first runs.
	for cpu in cortex-a53 cortex-a72 neoverse-n1; do
		is "checksums are right on $cpu, and use its CRC32C instructions" root_run "$root" \
			"qemu-aarch64 -cpu $cpu -d in_asm -D $cpu.log build/tests/unit/test_checksums.arm64; grep -qw crc32cx $cpu.log"
	done
	# QEMU's default processor authenticates pointers, which is slow to emulate.
	is "the unit and wire tests" offline "$root" "QEMU_CPU=neoverse-n1 WIRE_SLOW=5 CI=true tests/check.py $jobs"
	tail -n 1 "$tmp/out" | sed 's/^/under QEMU, /'
}

# make_quietly MAKE_ARGUMENT...: prints only the compiler's messages.
make_quietly() { make -sk -j"$(nproc)" B="$tmp/build" WERROR=1 "$@" 2>&1 | sed '/^  [CL][CD] /d'; }
# make_tests MAKE_ARGUMENT...: only compiles. The tests with Ceph's headers, and those that scripts compile, are left out.
make_tests() {
	local objects
	mapfile -t objects < <(sources 'tests/*.c' ':!tests/rbd' ':!tests/cluster' ':!tests/mutate' | sed "s|\(.*\)\.c$|$tmp/build/obj/\1.o|")
	make_quietly "$@" "${objects[@]}"
}
compile() {
	is "the programs" make_quietly "$@" all
	is "the tests" make_tests "$@"
}

# conda_install PREFIX PACKAGE: installs it from conda-forge, once.
conda_install() {
	[ ! -e "$1/installed" ] || return 0
	command -v micromamba > /dev/null || { skip "all of it: no micromamba, with which this test installs $2"; end; }
	rm -rf "$1"
	must "conda-forge's $2" micromamba create --yes --quiet --prefix "$1" --channel conda-forge "$2"
	touch "$1/installed"
}

# glibc and the kernel's headers are those of RHEL 9. The libraries are those of Debian 11, which is older than RHEL 9 and Ubuntu 22.04.
# OpenSSL 3.0 and CUnit are the host's, so they must not need a newer glibc. That holds for Debian 12.
oldest() {
	local prefix=$HF_CACHE/glibc-2.34 old=$tmp/old lib=usr/lib/x86_64-linux-gnu sysroot path link module version
	sysroot=$tmp/sysroot
	path=$sysroot/lib64:$old/$lib:$old/${lib#usr/}:/$lib
	need_root
	[ "$(uname -m) $(host_suite)" = 'x86_64 bookworm' ] || { skip "all of it: needs Debian 12 on x86-64"; end; }
	conda_install "$prefix" sysroot_linux-64=2.34
	must "the libraries of Debian 11" root_make "$old" bullseye --variant=extract \
		--include="$(packages build | tr ' ' '\n' | grep -e -dev | grep -v libssl | paste -sd,)"
	find "$old/$lib" -lname '/*' | while read -r link; do ln -sfn "$old$(readlink "$link")" "$link"; done
	export PKG_CONFIG_PATH=$old/$lib/pkgconfig
	while read -r module version _; do
		is "$module is version $version" grep -qE "^$version(\.|$)" <(pkg-config --modversion "$module")
	done < <(libraries)
	# daemon/user runs the programs as another user, who may not be able to read the cache.
	chmod 755 "$tmp"
	cp -a --reflink=auto "$prefix/x86_64-conda-linux-gnu/sysroot" "$sysroot"
	# shellcheck disable=SC2046 # one word for each program
	must "make" make_quietly CFLAGS="-O0 --sysroot=$sysroot $(printf -- '-idirafter %s ' {"$old",}/usr/include{,/x86_64-linux-gnu})" \
		LDFLAGS="-B$sysroot/usr/lib64 -L$sysroot/usr/lib64 -L$old/$lib -L/$lib -Wl,-rpath-link,$path,--disable-new-dtags,-rpath,$path \
			-Wl,--dynamic-linker=$sysroot/lib64/ld-linux-x86-64.so.2" \
		all tools "$tmp/build/tests/mock/holdfastd" $(tests/check.py --build "$tmp/build" --programs "${SERVING[@]}")
	LD_TRACE_LOADED_OBJECTS=1 "$tmp/build/holdfastd" > "$tmp/loaded"
	is "the daemon runs with that glibc" grep -qF "libc.so.6 => $sysroot/" "$tmp/loaded"
	is "it is version 2.34" grep -q 'version 2\.34' <("$sysroot/lib64/ld-linux-x86-64.so.2" --version)
	is "only OpenSSL is the host's" test "$(grep -F ' => ' "$tmp/loaded" | grep -vF "$tmp/" | awk '{ print $1 }')" = libcrypto.so.3
	is "it serves" env -u HOLDFASTD CI=true tests/check.py --build "$tmp/build" "${SERVING[@]}"
}

python39() {
	local prefix=$HF_CACHE/python-3.9 build=${HF_BUILD:-build} file
	need_root
	conda_install "$prefix" python=3.9
	export HF_PAIR_PYTHON=$prefix/bin/python3.9 HF_STRIDE=7
	for file in $(sources '*.py' ':!tests'); do
		is "$file is imported" env -C "${file%/*}" "$HF_PAIR_PYTHON" -Bc "import $(basename "$file" .py)"
	done
	for file in pair_init pair_standby pair_commands; do
		is "$file" isolated tests/commands/run.sh "$build" $file
	done
	# This test imports the monitor, so it runs with that Python itself. Its fixture needs Debian's modules.
	is pair_monitor isolated unshare --mount env PYTHONPATH=tests/api:tests/daemon:/usr/lib/python3/dist-packages HF_BUILD="$build" \
		HF_PORTS='3260 3261' HF_CAN_MOUNT=1 "$HF_PAIR_PYTHON" -B tests/commands/pair_monitor.py
}
# isolated COMMAND...: runs a test in a network namespace. A skip is a failure.
isolated() { unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@" 2>&1 | tee "$tmp/said" && grep -q ' 0 skipped$' "$tmp/said"; }

enabled() { (cd "$1/etc" && find systemd/system rc?.d -type l ! -name 'K*' | sort); }
# offline ROOT SCRIPT: root_run() in a network namespace, so that a service that does start takes no port of this machine.
offline() { unshare --net bash -c "$(declare -f root_run); ip link set lo up && root_run \"\$@\"" bash "$@"; }
# With sysvinit's scripts, services start in a chroot, too, if it seems to have an init and a runlevel.
services() {
	local root=$tmp/root policy=$tmp/root/usr/sbin/policy-rc.d
	need_root
	must "a root with systemd and a service" root_make "$root" "$(host_suite)" --include=systemd,cron,procps
	mkdir -p "$root/src/tests/services"
	cp -a .ci "$root/src"
	printf '%s\n' 'first: tgt cron' 'second: openssh-server' 'unknown: no-such-package' > "$root/src/tests/services/packages"
	printf '#!/bin/sh\necho N 2\n' | install /dev/stdin "$root/usr/sbin/runlevel"
	touch "$root/usr/sbin/init"
	must "the packages are downloaded" root_run "$root" 'apt-get -q update; apt-get -qy --download-only install tgt openssh-server'
	echo 'Acquire::Retries "0";' > "$root/etc/apt/apt.conf.d/zz-offline"
	enabled "$root" > "$tmp/before"
	is "a user is not sent to apt-get, which enables services" offline "$root" \
		'setpriv --reuid nobody .ci/deps first 2>&1 | grep -x " *.ci/deps first"'
	is "two runs at once install tgt, and it does not run" offline "$root" '.ci/deps first & .ci/deps first; wait $!; tgtd --version; ! pgrep -x tgtd'
	is "no policy is left" test ! -e "$policy"

	printf '#!/bin/sh\nexit 0\n' | tee "$tmp/policy" | install /dev/stdin "$policy"
	# shellcheck disable=SC2016 # dpkg's shell expands them
	echo 'post-invoke=test $DPKG_HOOK_ACTION != unpack || kill -INT -$(cat /src/group)' > "$root/etc/dpkg/dpkg.cfg.d/interrupt"
	is "Ctrl-C after sshd is unpacked, with a policy that allows it" offline "$root" \
		"! env --default-signal setsid -w sh -c 'echo \$\$ > group; exec .ci/deps second' && ! pgrep -x sshd"
	rm "$root/etc/dpkg/dpkg.cfg.d/interrupt"
	is "the next use of dpkg does not start it" offline "$root" 'dpkg --configure -a; test -x /usr/sbin/sshd; ! pgrep -x sshd'
	is "a failure is reported" offline "$root" '! .ci/deps unknown'
	is "the administrator's policy is back" cmp "$tmp/policy" "$policy"
	mv "$policy" "$policy.holdfast-saved"
	sed -n 's/^marker="\(.*\)"$/\1/p' .ci/deps > "$policy"
	is "a run with nothing to install, after one that was killed" offline "$root" '.ci/deps first'
	is "it restores the policy" cmp "$tmp/policy" "$policy"
	rm "$policy"

	is "the same services are enabled" diff "$tmp/before" <(enabled "$root")
	is "an upgrade of the packages" offline "$root" 'dpkg -i /var/cache/apt/archives/tgt_* /var/cache/apt/archives/openssh-server_*'
	is "it enables none either" diff "$tmp/before" <(enabled "$root")
	# tgt's init script calls tgtadm without waiting for the daemon, and fails if that starts slowly.
	ln -sf /bin/true "$root/usr/sbin/tgtadm"
	is "the packages do start enabled services here" offline "$root" \
		'update-rc.d tgt enable; update-rc.d ssh enable; dpkg-reconfigure tgt openssh-server; pgrep -x tgtd; pgrep -x sshd'
}

check13() {
	local root=$tmp/root
	need_root
	must "a root with git, make and a compiler" root_make "$root" trixie --include=git,make,$CLANG,libc6-dev
	must "the sources are copied" copy_sources "$root"
	must "make test-deps" root_run "$root" 'make test-deps; chown -R nobody .'
	is "all jobs pass, and none skips a test" offline "$root" \
		"setpriv --reuid nobody --regid nogroup --clear-groups env PATH=/usr/bin CC=$CLANG CI=true make check"
}

# restricted_run DIR: for a mount namespace.
restricted_run() {
	local disk=$1/disk build=${HF_BUILD:-build} size free
	mount -o loop "$1/image" "$disk" && copy_sources "$disk" && mkdir "$disk/tmp" "$disk/src/build" || return
	# shellcheck disable=SC2046 # one word for each program
	tar -c -C "$build" holdfast{,d,-api,-doctor,-tcmu} $(tests/check.py --shard quick --build . --programs) | tar -x -C "$disk/src/build"
	chown -R nobody "$disk"
	read -r size free < <(df --output=size,avail "$disk" | tail -n 1)
	fallocate -l $((free - size / 10))K "$disk/filler" || return
	setpriv --reuid nobody --regid nogroup --clear-groups --bounding-set -all "$1/no_io_uring" \
		env -i -C "$disk/src" PATH=/usr/bin:/bin HOME=/nonexistent TMPDIR="$disk/tmp" CI=true tests/check.py --shard quick
}
restricted() {
	unshare --mount losetup -f > /dev/null 2>&1 || { skip "all of it: needs root, a mount namespace and loop devices"; end; }
	chmod 755 "$tmp"
	mkdir "$tmp/disk"
	must "a file system" mkfs.ext4 -q -m 0 -E lazy_journal_init "$tmp/image" 20G
	must "a filter for system calls" "${CC:-gcc}" -o "$tmp/no_io_uring" tests/platforms/no_io_uring.c
	is "all jobs pass, and none skips a test" unshare --mount bash -c "$(declare -f restricted_run copy_sources sources); restricted_run $tmp"
}

no_apt() {
	local tool name module version
	mkdir "$tmp/bin"
	for tool in dirname gcc pkg-config sed tr; do
		ln -s "$(PATH=/usr/local/bin:/usr/bin:/bin command -v $tool)" "$tmp/bin"
	done
	is "it goes on if the libraries are there" env PATH="$tmp/bin" .ci/deps build
	# Hides the system's headers.
	PATH=$tmp/bin CFLAGS=-nostdinc .ci/deps build > "$tmp/said" 2>&1
	is "it fails without them" test $? = 1
	for name in liburing 'Userspace RCU' ISA-L libaio LibYAML Jansson OpenSSL libmicrohttpd libcap-ng xxHash libblkid libiscsi; do
		is "it names $name" grep -q "$name" "$tmp/said"
	done
	is "it does not name dnf where there is none" test "$(grep -c dnf "$tmp/said")" = 0
	ln -s /bin/false "$tmp/bin/dnf"
	mkdir "$tmp/include"
	echo '#error' | tee "$tmp/include/"{cap-ng,xxhash}.h > /dev/null
	is "it names dnf's packages of the missing ones" grep -x ' *dnf install libcap-ng-devel xxhash-devel scdoc' \
		<(PATH=$tmp/bin CFLAGS=-I$tmp/include .ci/deps build 2>&1)
	is "and that of the compiler" grep 'dnf install gcc ' <(PATH=$tmp/bin CC=no-such-compiler .ci/deps build 2>&1)

	export PKG_CONFIG_PATH=$tmp
	while read -r module version _ _ name; do
		is "the guide has $name $version" grep -qF "| $name | $version |" docs/install.md
		pretend_version "$module" 0.1
		is "make refuses an old $name" refused "$name 0.1 is too old (expected $version or later)" make B="$tmp/build"
		pretend_version "$module" "$version"
	done < <(libraries)
	is "the oldest versions are accepted" .ci/libraries
	printf '#undef __GNUC__\n#define __GNUC__ 15\n' > "$tmp/include/features.h"
	is "make refuses an old GCC" refused "GCC 15 is too old (expected 16 or later). On Debian, install $CLANG and set CC=$CLANG." \
		make B="$tmp/build" CFLAGS="-I$tmp/include"
	echo '#define __clang_major__ 18' > "$tmp/include/features.h"
	is "make refuses an old Clang" refused "Clang 18 is too old (expected 19 or later). On Debian, install $CLANG and set CC=$CLANG." \
		make B="$tmp/build" CFLAGS="-I$tmp/include"
	echo '#define __GLIBC_MINOR__ 33' > "$tmp/include/features.h"
	is "make refuses an old glibc" refused 'glibc 2.33 is too old (expected 2.34 or later)' make B="$tmp/build" CFLAGS="-I$tmp/include"
	pretend_version libcrypto 1.1.1w
	is "make deps refuses an old library, too" refused 'OpenSSL 1.1.1w is too old (expected 3.0 or later)' env PATH="$tmp/bin" .ci/deps build
}
pretend_version() { printf 'Name: %s\nDescription: test\nVersion: %s\n' "$1" "$2" > "$tmp/$1.pc"; }
# refused LINE COMMAND...: it fails with this line, and has built nothing.
refused() { ! "${@:2}" 2>&1 | tee "$tmp/said" && grep -qxF "$1" "$tmp/said" && [ ! -e "$tmp/build" ]; }

# Not in /tmp, which may be in memory or forbid programs and devices.
tmp=$(mktemp -d -p /var/tmp) || exit 1
trap 'rm -rf --one-file-system "$tmp"' EXIT
case ${1:-} in
debian12) debian bookworm ;;
debian13) debian trixie ;;
check13) check13 ;;
ceph18) ceph18 ;;
unstable) unstable ;;
arm64) arm64 ;;
gcc-O0) compile CC=gcc CFLAGS=-O0 ;;
clang) compile CC=$CLANG CFLAGS=-O0 ;;
oldest) oldest ;;
python39) python39 ;;
services) services ;;
restricted) restricted ;;
no-apt) no_apt ;;
*) sed -n '5,17s/^#//p' "$0" >&2; exit 2 ;;
esac
end
