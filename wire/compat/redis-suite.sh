#!/bin/sh
# Runs Redis 7.0.15's own tests against panda, unit by unit, each with a fresh server that answers as 7.0:
#
#	redis-suite.sh                     # all units of redis-units.txt
#	redis-suite.sh unit/type/list …    # only the named units
#
# It prints one line per unit. It fails if a failing test is not listed in redis-skips.txt, if a test listed there passes,
# or if fewer tests ran than redis-units.txt says.
#
# PANDA names the binary (default: built now), ORIGINAL=1 tests redis-server itself, TAGS are given
# to the suite (default -slow), LOGS is a folder for the suite's output. Server and tests see no network
# but loopback. The server has one core, and so one loop: some tests assume that the requests of several clients are
# answered in the order in which they were sent.
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
suite=$root/.cache/peers/redis-7.0.15

units=$*
[ -n "$units" ] || units=$(sed -n 's/^\([a-z][^ ]*\) .*/\1/p' "$here/redis-units.txt")

"$here/redis-install.sh" "$suite" || exit 1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM

panda=${PANDA:-$work/panda}
[ -n "${PANDA:-}" ] || (cd "$root" && go build -o "$panda" ./appliance/cmd/panda) || exit 1
if [ -n "${ORIGINAL:-}" ]; then
	server=$(command -v redis-server) version=
else
	ln -s "$panda" "$work/redis-server"
	server=$work/redis-server version="--panda-redis-version 7.0"
fi

# The function `run` runs one unit in the isolated network, and writes the output to $work/log. The unit's line in
# redis-units.txt says how it is run and how many tests it has.
run() {
	rm -rf "$work/data"
	mkdir "$work/data"
	cp -r "$suite" "$work/suite"
	for tool in redis-cli redis-benchmark redis-check-rdb redis-check-aof; do
		ln -sf "$(command -v $tool)" "$work/suite/src/$tool"
	done
	ln -sf "$server" "$work/suite/src/redis-server"
	[ -n "${ORIGINAL:-}" ] || printf '\npanda-redis-version 7.0\n' >>"$work/suite/tests/assets/default.conf"
	listed ! "$1" >"$work/skips"
	options="--single $1 --durable --timeout ${STALL:-300} --skipfile $work/skips --tags ${TAGS:--slow}"
	cat >"$work/inside.sh" <<-END
		ip link set lo up
		cd "$work/suite"
		if grep -q "^$1 .*native" "$here/redis-units.txt"; then
			exec timeout 600 ./runtest $options --clients 1
		fi
		core=\$(taskset -pc \$\$ | sed 's/.*: //; s/[,-].*//')
		taskset -c "\$core" "$server" --port 27070 --bind 127.0.0.1 --save "" --dir "$work/data" --enable-protected-configs yes \
			--enable-debug-command yes --enable-module-command yes $version >"$work/server.log" 2>&1 &
		server=\$!
		until redis-cli -p 27070 ping >/dev/null 2>&1; do
			kill -0 \$server || exit 1
			sleep 0.1
		done
		timeout 600 ./runtest $options --host 127.0.0.1 --port 27070
		code=\$?
		kill \$server
		wait \$server
		exit \$code
	END
	unshare -n true 2>/dev/null && seal="unshare -n" || seal="unshare -rn"
	$seal sh "$work/inside.sh" >"$work/colored" 2>&1
	code=$?
	sed 's/\x1b\[[0-9;]*m//g' "$work/colored" >"$work/log"
	rm -rf "$work/suite"
	return $code
}

# The function `listed` prints a unit's tests in redis-skips.txt that have one of these marks.
listed() { sed -n "s|^$2$1 ||p" "$here/redis-skips.txt" | sed 's/ *## .*//' | sort -u; }

# judge compares the results of a unit's tests with redis-skips.txt.
judge() {
	sed -n 's/^\[ok\]: \(.*\) ([0-9]* ms)$/\1/p' "$work/log" >"$work/ok"
	sed -n 's/^\[err\]: \(.*\) in tests\/.*/\1/p' "$work/log" >"$work/err"
	listed "[:!?]" "$1" >"$work/listed"
	listed : "$1" >"$work/surely"
	sort -u "$work/err" >"$work/failed"
	sort -u "$work/ok" | comm -23 - "$work/failed" >"$work/passed"
	ran=$(($(wc -l <"$work/ok") + $(wc -l <"$work/err") + $(wc -l <"$work/skips")))
	want=$(sed -n "s|^$1 \([0-9]*\).*|\1|p" "$here/redis-units.txt")
	{
		comm -23 "$work/failed" "$work/listed" | sed 's/^/	fails: /'
		comm -12 "$work/passed" "$work/surely" | sed 's/^/	passes now: /'
		[ "$ran" -ge "${want:-0}" ] || printf '\tonly %d of %d tests ran\n' "$ran" "$want"
		sed -n 's/^\[exception\]: /	/p' "$work/log" | cut -c 1-200
	} >"$work/wrong"
	printf '%-28s %4d ok %3d failed %4ds\n' "$1" "$(wc -l <"$work/ok")" "$(wc -l <"$work/err")" "$2"
	cat "$work/wrong"
	[ ! -s "$work/wrong" ]
}

bad=0
for unit in $units; do
	begun=$(date +%s)
	run "$unit"
	judge "$unit" $(($(date +%s) - begun)) || bad=1
	if [ -n "${LOGS:-}" ]; then
		mkdir -p "$LOGS"
		name=$(echo "$unit" | tr / -)
		cp "$work/log" "$LOGS/$name.log"
		[ ! -f "$work/server.log" ] || mv "$work/server.log" "$LOGS/$name.server"
	fi
done
exit $bad
