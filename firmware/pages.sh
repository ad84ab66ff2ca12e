#!/bin/sh
# Copies the manual (README.md and docs) into a folder, so that its relative links work there:
#
#     pages.sh FOLDER
#
# A linked picture, example or table is copied to the same relative path. A link to Go source, to a
# directory of the source or to a developers' page is changed into a link to the repository.
set -eu

repository=https://github.com/pandabeardb/panda/blob/HEAD
mkdir -p "$1"
to=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."
top=$(pwd -P)

cp README.md "$to" # fails if FOLDER is the source
rm -rf "$to/docs"  # pages of an earlier release
cp -R docs "$to"

for page in README.md $(find docs -name '*.md'); do
	for link in $(grep -o ']([^):# ]*[)#]' "$page" | sed 's/^..//; s/.$//' | sort -u); do
		target=$(dirname "$page")/$link
		[ -e "$target" ] || continue # not a link, such as f[0](x) in an example
		target=$(cd "$(dirname "$target")" && pwd -P)/$(basename "$target")
		target=${target#"$top"/}
		case $target in
		README.md | docs | docs/*) continue ;;
		*.go | *.md) ;;
		*)
			if [ -f "$target" ]; then
				mkdir -p "$to/$(dirname "$target")"
				cp "$target" "$to/$target"
				continue
			fi
			;;
		esac
		sed "s,]($(echo "$link" | sed 's/\./\\./g')\([)#]\),]($repository/$target\1,g" "$to/$page" >"$to/$page.new"
		mv "$to/$page.new" "$to/$page"
	done
done
