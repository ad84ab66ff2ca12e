#!/bin/sh
# Generates man pages from the commands' --help output:
#
#     manual.sh PANDA FOLDER INDEX
#
# panda.1 describes the program, panda-status.1 describes `panda status`, and so on. Each page refers to
# INDEX, the path of the installed manual's index.
# The script needs only a shell and awk, since `make install` may run without Go.
set -eu
LC_ALL=C
export LC_ALL

panda=$1
folder=$2
index=$3
here=$(dirname "$0")
version=$("$panda" version)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM

# The function `commands` prints the commands listed in a help text, except help itself, each with
# its description.
commands() {
	awk '/^[^ ]/ { listed = /^Available Commands:/ } listed && /^  [a-z]/ && $1 != "help"' "$1"
}

# page writes the pages of a command and its subcommands: page SHORT WORD...
page() {
	short=$1
	shift
	name=$(echo panda "$@" | tr ' ' '-')
	"$panda" "$@" --help >"$work/$name"
	awk -v name="$name" -v short="$short" -v version="$version" -v manual="$index" -f "$here/manual.awk" "$work/$name" >"$folder/$name.1"
	for command in $(commands "$work/$name" | awk '{ print $1 }'); do
		parent=$work/$(echo panda "$@" | tr ' ' '-')
		page "$(commands "$parent" | sed -n "s/^  $command  *//p")" "$@" "$command"
	done
}

page "$("$panda" --help | head -n 1)"
