# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Minimal Debian root file systems, made once from the host's mirror and kept in $HF_CACHE (default ~/.cache/holdfast). Needs root.

HF_CACHE=${HF_CACHE:-${HOME:+$HOME/.cache/holdfast}}
HF_CACHE=${HF_CACHE:-/var/cache/holdfast}

host_suite() { sed -n 's/^VERSION_CODENAME=//p' /etc/os-release; }

# debian_mirror: prints the address of the host's Debian mirror. The label is known only after an `apt-get update`.
debian_mirror() {
	# shellcheck disable=SC2016 # apt's own syntax
	local uri='$(REPO_URI)'
	{
		apt-get indextargets --format "$uri" 'Label: Debian'
		apt-get indextargets --no-release-info --format "$uri" "Release: $(host_suite)" 'Component: main'
	} | grep -m 1 . || { echo "apt's sources name no Debian mirror" >&2; return 1; }
}

# library_packages PROGRAM...: prints the host's packages that have their libraries, separated by commas.
library_packages() {
	ldd "$@" | awk '$3 ~ "^/" { sub(".*/", "*/", $3); print $3 }' | sort -u | xargs dpkg -S | sed 's/:.*//' | sort -u | paste -sd,
}

# root_make DIR SUITE MMDEBSTRAP_OPTION...: creates DIR as a copy of the cached root with apt and with what the options add.
root_make() {
	local dir=$1 cached
	shift
	cached=$HF_CACHE/platform-$1-$( (echo "$*"; declare -f root_bootstrap) | sha256sum | cut -c1-16)
	mkdir -p "$HF_CACHE"
	(
		flock 9
		[ -d "$cached" ] || root_bootstrap "$cached" "$@"
	) 9> "$cached.lock" && cp -a --reflink=auto "$cached" "$dir"
}

# root_bootstrap DIR SUITE MMDEBSTRAP_OPTION...
root_bootstrap() {
	local mirror
	mirror=$(debian_mirror) || return
	rm -rf --one-file-system "$1.new"
	# Cloud images name their mirror in a file of /etc/apt/mirrors.
	# shellcheck disable=SC2016 # the hook's own argument
	unshare --mount mmdebstrap --variant=apt --mode=root --aptopt='Acquire::Languages "none"' \
		--aptopt='APT::Install-Recommends "false"' --dpkgopt=force-unsafe-io \
		--setup-hook='test ! -d /etc/apt/mirrors || cp -a /etc/apt/mirrors "$1/etc/apt"' \
		"${@:3}" "$2" "$1.new" "deb $mirror $2 main" && mv -T "$1.new" "$1"
}

# root_run DIR SCRIPT: runs a shell script in DIR/src with a clean environment. It has its own mounts and processes, which end with it.
root_run() {
	cp -L --remove-destination /etc/hosts /etc/resolv.conf "$1/etc" 2> /dev/null
	# shellcheck disable=SC2016 # the inner shell's arguments
	unshare --mount --pid --fork --kill-child sh -ec \
		'mount --bind "$1" "$1"; mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; exec chroot "$@"' sh "$1" \
		env -i -C /src PATH=/usr/sbin:/usr/bin LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive ${http_proxy:+"http_proxy=$http_proxy"} \
		sh -ec "$2"
}
