#!/bin/sh
# Installs a built panda and its supporting files under a folder:
#
#     install.sh PANDA ROOT PREFIX [RUNS]
#
# ROOT (DESTDIR) is where the files are written, or "" for this machine. PREFIX is their
# location at run time. If PANDA is built for another machine, RUNS names a panda binary for
# this machine, which generates the man pages and completions. The script needs no compiler.
set -eu

panda=$1
root=$2
prefix=$3
runs=${4:-$panda}
here=$(dirname "$0")
to=$root$prefix
index=$prefix/share/doc/panda/docs/README.md

umask 022
mkdir -p "$to/bin" "$to/share/man/man1" "$to/share/bash-completion/completions" "$to/share/zsh/site-functions" \
	"$to/share/fish/vendor_completions.d" "$to/share/doc/panda" "$to/lib/systemd/system"

# Copy to a temporary name first, because a running program cannot be overwritten.
cp "$panda" "$to/bin/.panda.new"
chmod 755 "$to/bin/.panda.new"
mv -f "$to/bin/.panda.new" "$to/bin/panda"

sh "$here/manual.sh" "$runs" "$to/share/man/man1" "$index"
"$runs" completion bash >"$to/share/bash-completion/completions/panda"
"$runs" completion zsh >"$to/share/zsh/site-functions/_panda"
"$runs" completion fish >"$to/share/fish/vendor_completions.d/panda.fish"
{
	echo "# Manual: $index"
	"$runs" serve --config /dev/null --print-config
} >"$to/share/doc/panda/panda.toml"
cp "$here/../LICENSE" "$to/share/doc/panda/LICENSE"
cp "$here/../appliance/dashboard/assets/uplot/LICENSE" "$to/share/doc/panda/LICENSE.uplot"
cp "$here/alerts.yml" "$to/share/doc/panda/alerts.yml"
sh "$here/pages.sh" "$to/share/doc/panda"
chmod -R u=rwX,go=rX "$to/share/doc/panda"

for unit in panda.service panda.socket panda-tune.service; do
	sed "s,/usr/local/bin/panda,$prefix/bin/panda,g" "$here/systemd/$unit" >"$to/lib/systemd/system/$unit"
done
