#!/bin/sh
# Stands in for sudo on a sealed machine, where the commands already run as root.
user=root
[ "$1" != -u ] || { user=$2; shift 2; }
exec setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups env "$@"
