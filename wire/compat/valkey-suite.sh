#!/bin/sh
# Runs Valkey 9.1's own tests against panda in their external mode, unit by unit, each with a fresh server:
#
#	valkey-suite.sh                   # all units of valkey-units.txt
#	valkey-suite.sh type/list …       # only the named units
#
# It prints one line per unit, and a total. It fails if a failing test is not in valkey-skips.txt, or if fewer tests
# ran than valkey-units.txt says. PANDA names the binary, ORIGINAL=1 tests Valkey itself, and LOGS is a folder for
# the suite's output. Server and tests see no network but loopback, and the server has one core, as in redis-suite.sh.
set -u
here=$(cd "$(dirname "$0")" && pwd)
peers=$here/../../.cache/peers
units=$*
[ -n "$units" ] || units=$(sed -n 's/^\([a-z][^ ]*\) .*/\1/p' "$here/valkey-units.txt")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM

server="${PANDA:-$here/../../bin/panda} redis-server"
tags=-ipv6 # panda refuses the IPv6 tests' CONFIG SET bind, and that error would end the unit; see valkey-skips.txt
[ -z "${ORIGINAL:-}" ] || server=$peers/valkey-9.1/bin/valkey-server tags=
unshare -n true 2>/dev/null && seal="unshare -n" || seal="unshare -rn"

# The function `listed` prints a unit's tests in valkey-skips.txt that have one of these marks.
listed() { sed -n "s|^$2$1 ||p" "$here/valkey-skips.txt" | sed 's/ *## .*//' | sort -u; }

# The function `run` runs one unit without its fuzz and stress tests, and writes the output to $work/log.
run() {
	rm -rf "$work/data" "$work/suite"
	mkdir "$work/data"
	cp -r "$peers/valkey-tests" "$work/suite"
	ln -s "$peers"/valkey-9.1/bin/valkey-* "$work/suite/src"
	{ listed ! "$1" && printf '%s\n' '/[Ff]uzz' '/[Ss]tress' '/[Rr]andomized'; } >"$work/skips"
	cat >"$work/inside.sh" <<-END
		ip link set lo up
		cd "$work/suite"
		core=\$(taskset -pc \$\$ | sed 's/.*: //; s/.*[,-]//')
		taskset -c "\$core" $server --port 27070 --bind 127.0.0.1 --save "" --dir "$work/data" --enable-protected-configs yes \
			--enable-debug-command yes --enable-module-command yes >"$work/server.log" 2>&1 &
		server=\$!
		until src/valkey-cli -p 27070 ping >/dev/null 2>&1; do
			kill -0 \$server || exit 1
			sleep 0.1
		done
		timeout 900 ./runtest --single unit/$1 --durable --timeout ${STALL:-300} --skipfile "$work/skips" \
			--tags "-slow -needs:repl -large-memory -repl -fuzzing $tags" --host 127.0.0.1 --port 27070
		kill -9 \$server
	END
	$seal sh "$work/inside.sh" 2>&1 | sed 's/\x1b\[[0-9;]*m//g' >"$work/log"
}

bad=0 passed=0 wanted=0
for unit in $units; do
	run "$unit"
	ok=$(grep -c '^\[ok\]' "$work/log")
	failed=$(grep -c '^\[err\]' "$work/log")
	want=$(sed -n "s|^$unit \([0-9]*\).*|\1|p" "$here/valkey-units.txt")
	ran=$((ok + failed + $(listed ! "$unit" | wc -l)))
	listed "[:!]" "$unit" >"$work/listed"
	{
		sed -n 's/^\[err\]: \(.*\) in tests\/.*/\1/p' "$work/log" | sort -u | comm -23 - "$work/listed" | sed 's/^/	fails: /'
		[ "$ran" -ge "${want:-0}" ] || printf '\tonly %d of %d tests ran\n' "$ran" "$want"
	} >"$work/wrong"
	printf '%-22s %4d ok %3d failed; Valkey passes %d\n' "$unit" "$ok" "$failed" "${want:-0}"
	cat "$work/wrong"
	[ ! -s "$work/wrong" ] || bad=1
	passed=$((passed + ok)) wanted=$((wanted + ${want:-0}))
	if [ -n "${LOGS:-}" ]; then
		mkdir -p "$LOGS"
		cp "$work/log" "$LOGS/$(echo "$unit" | tr / -).log"
	fi
done
echo "$passed ok; Valkey passes $wanted"
exit $bad
