#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Builds the daemon and the command line tool of an earlier commit from the project's history, unless they are there already.
#
#	tests/gateways/build_old.sh COMMIT DIR		makes DIR/holdfastd and DIR/holdfast
#	tests/gateways/build_old.sh COMMIT DIR deb	also makes its Debian package, DIR/holdfast.deb
#
# Exit status 77: the history does not have the commit (a source archive, or a shallow clone).
set -euo pipefail
[ $# = 2 ] || [ "${3:-}" = deb ] || { echo "usage: $0 COMMIT DIR [deb]" >&2; exit 2; }
commit=$1 dir=$(realpath -m "$2") deb=${3:-}
cd "$(dirname "$0")/../.."
mkdir -p "$dir"
exec 9> "$dir/lock" # two jobs may need it at the same time
flock 9
if [ -x "$dir/holdfastd" ] && { [ -z "$deb" ] || [ -e "$dir/holdfast.deb" ]; }; then exit 0; fi
git cat-file -e "$commit^{commit}" 2> /dev/null || exit 77
rm -rf "$dir/source"
mkdir "$dir/source"
git archive "$commit" | tar -x -C "$dir/source"
# The variables of a calling make (B, SAN) are not meant for this build. A newer compiler may warn of the old code.
old_make() { env -u MAKEFLAGS -u B -u SAN make -s -C "$dir/source" WERROR=0 "$@"; }
old_make -j "$(nproc)" build/holdfastd build/holdfast
if [ -n "$deb" ]; then
	DEB_BUILD_OPTIONS="nocheck noautodbgsym" old_make OBJ=build/obj deb
	mv "$dir"/source/build/deb/holdfast_*.deb "$dir/holdfast.deb"
fi
# The daemon comes last: it marks the build as complete.
mv "$dir/source/build/holdfast" "$dir/source/build/holdfastd" "$dir"
rm -rf "$dir/source"
