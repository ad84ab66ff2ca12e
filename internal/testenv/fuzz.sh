#!/bin/sh
# Runs fuzz targets one after another, and prints a line for each: package, target, executions and result.
# After a failure it prints the target's output and goes on. It exits with 1 if a target has failed, or if none matches.
#
#	fuzz.sh SECONDS REGEXP PACKAGE...
#
# REGEXP selects targets by name. GO names the go command, and WORKERS limits the processes that fuzz.
set -eu
seconds=$1 pattern=$2
shift 2
go=${GO:-go}
module=$($go list -m)
packages=$($go list -f '{{.ImportPath}}{{range .TestGoFiles}} {{.}}{{end}}{{range .XTestGoFiles}} {{.}}{{end}}' "$@")
ran=0 failed=0
while read -r package files; do
	[ -n "$files" ] || continue
	folder=.${package#"$module"}
	# The names come from the source, because `go test -list` would build each package a second time.
	for target in $(cd "$folder" && sed -n 's/^func \(Fuzz[[:alnum:]_]*\)(.*/\1/p' $files | grep -E "$pattern"); do
		result=ok
		output=$($go test -vet=off -ldflags=-w -run '^$' -fuzz "^$target\$" -fuzztime "${seconds}s" -fuzzminimizetime 100x \
			${WORKERS:+-parallel "$WORKERS"} "$folder" 2>&1 </dev/null) || result=FAIL
		case $output in
		*"Failing input written"*) ;;
		*"--- FAIL: $target ("*"s)
    context deadline exceeded
FAIL"*) result=ok ;; # go test sometimes reports the end of -fuzztime as a failure
		esac
		executions=$(printf '%s\n' "$output" | sed -n 's/^fuzz: .* execs: \([0-9]*\).*/\1/p' | tail -n 1)
		printf '%-32s %-24s %11d  %s\n' "${folder#./}" "$target" "${executions:-0}" $result
		ran=$((ran + 1))
		if [ $result = FAIL ]; then
			failed=$((failed + 1))
			printf '%s\n' "$output" | sed '/^fuzz: elapsed/d; s/^/    /' >&2
		fi
	done
done <<END
$packages
END
echo "$ran fuzz targets, $failed failed"
[ $ran -gt 0 ] && [ $failed = 0 ]
