#!/bin/bash
# Runs a page's script on a new sealed machine: seal.sh PAGE REPOSITORY PEERS PANDA. The caller has created new
# namespaces. PAGE is a directory with the page's blocks and script.
set -eu
[ $$ = 1 ] || { echo "seal.sh must run in new namespaces" >&2; exit 1; }
. "$(dirname "$0")/machine.sh"

seal=$1/seal
mkdir "$seal"
mount -t tmpfs -o mode=755 tmpfs "$seal"
mkdir "$seal"/{lower,repository,peers,page,scratch,cgroups}
touch "$seal/panda"
mount --bind -o ro / "$seal/lower"
mount --bind -o ro "$1" "$seal/page"
mount --bind -o ro "$2" "$seal/repository"
for peer in "$3"/*; do # one by one, because some are symbolic links
	[ -e "$peer" ] || continue
	if [ -d "$peer" ]; then mkdir "$seal/peers/${peer##*/}"; else touch "$seal/peers/${peer##*/}"; fi
	mount --bind -o ro "$peer" "$seal/peers/${peer##*/}"
done
mount --bind -o ro "$4" "$seal/panda"
mount -t cgroup2 cgroup2 "$seal/cgroups"

CGROUPS=$seal/cgroups boot "$seal" host
mkdir "$seal/cgroups/host.machine/terminal"
echo 0 >"$seal/cgroups/host.machine/terminal/cgroup.procs"
enter "$booted" bash /src/appliance/manual/testdata/page.sh
