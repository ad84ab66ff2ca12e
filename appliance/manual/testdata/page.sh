#!/bin/bash
# Runs a page's script on a sealed machine, and defines the functions that it uses. doc.go describes them.
set -eEu -o pipefail
shopt -s lastpipe
[ -d /opt/manual/page ] || { echo "page.sh must run on a sealed machine" >&2; exit 1; }
. /src/appliance/manual/testdata/machine.sh
. /src/appliance/manual/testdata/servers.sh

export PEERS=/opt/manual/peers
state=/run/manual
out=$state/out
current=0 commands=() target= started= jobs=0
declare -A hosts=()

fail() {
	echo "FAILED$(position): $*" >&2
	exit 1
}

# position prints the lines of the page's script that are being run.
position() {
	local i
	for i in "${!BASH_SOURCE[@]}"; do
		[ "${BASH_SOURCE[i]}" != /opt/manual/page/script.sh ] || printf ' at line %s' "${BASH_LINENO[i - 1]}"
	done
}

# report shows the last lines of every server's log.
report() {
	[ "$BASH_SUBSHELL" = 0 ] || return 0
	tail -v -n 15 $state/job.* 2>/dev/null || true
	journalctl -q -n 25 -o cat --no-pager || true
}
trap 'code=$?; [ $code = 0 ] || [ $code = 77 ] || report >&2' EXIT
trap 'echo "FAILED$(position): $BASH_COMMAND" >&2' ERR

needs() {
	local item
	for item; do
		[ -e "$item" ] || command -v "$item" >/dev/null || { echo "$item is not installed"; exit 77; }
	done
}

# --- Blocks

# finish_block fails if a command of the current block was neither used nor omitted.
finish_block() {
	local i
	for i in "${!commands[@]}"; do
		[ -e "$state/used.$current.$i" ] || fail "this command was neither run nor omitted: ${commands[i]}"
	done
	commands=()
}

next_block() {
	finish_block
	current=$((current + 1))
	block_file=$(echo /opt/manual/page/$current.*)
	grep -qF -- "$1" "$block_file" || fail "block $current does not contain '$1'"
	echo "=== block $current: $1"
}

skip() { next_block "$1"; }

# A command of a shell block ends at the first line at which it is complete. Any other block is one command.
block() {
	local line pending=
	next_block "$1"
	if [ "${block_file##*.}" != sh ]; then
		commands[1]=$(<"$block_file")
		return
	fi
	while IFS= read -r line; do
		[[ -n $pending || ! $line =~ ^[[:space:]]*(#|$) ]] || continue
		pending+=$line$'\n'
		if [[ $line != *\\ && -z $(bash -n <<<"$pending" 2>&1 || true) ]]; then
			commands[${#commands[@]} + 1]=${pending%$'\n'}
			pending=
		fi
	done <"$block_file"
	[ -z "$pending" ] || fail "incomplete command: $pending"
}

fill() {
	local i found=
	for i in "${!commands[@]}"; do
		[[ ${commands[i]} != *"$1"* ]] || found=yes
		commands[i]=${commands[i]//"$1"/"$2"}
	done
	[ -n "$found" ] || fail "the block has no '$1'"
}

# choose [N | N-M] sets $chosen to the numbers of those commands, and marks them as used.
choose() {
	local range=${1:-1-${#commands[@]}} i
	chosen=$(seq "${range%-*}" "${range#*-}")
	for i in $chosen; do
		[ -n "${commands[i]:-}" ] || fail "block $current has no command $i"
		touch "$state/used.$current.$i"
	done
}

omit() {
	choose "$1"
	echo "omitted $1: ${2:?omit needs a reason}"
}

text() {
	local i
	choose "$@"
	for i in $chosen; do
		printf '%s\n' "${commands[i]}"
	done
}

# Each command's status is tested, because `bash -e` ignores a failure on the left of &&.
run() {
	local i script= code=0
	choose "$@"
	for i in $chosen; do
		echo "${target:+$target}\$ ${commands[i]}"
		script+=${commands[i]}$'\ncode=$?; [ $code = 0 ] || exit $code\n'
	done
	rm -f $out
	execute bash -o pipefail -c "$script" >$out 2>&1 || code=$?
	head -n 60 $out
	[ $code = "${status:-0}" ] || fail "exit code $code, want ${status:-0}"
}

start() {
	choose "${1:-1}"
	echo "${target:+$target}\$ ${commands[chosen]} &"
	spawn bash -c "${commands[chosen]}"
}

converse() {
	choose "$1"
	on_terminal "${commands[chosen]}"
}

on_terminal() {
	echo "\$ $1"
	rm -f $state/keyboard
	mkfifo $state/keyboard
	exec {keyboard}<>$state/keyboard
	spawn sh -c 'exec script -qefc "$0" /dev/null <$1' "stty cols 200 rows 50; exec $1" $state/keyboard
	answered=0
}

# Only output that follows the previous answer counts as a prompt.
answer() {
	await shows "$1" tail -c "+$((answered + 1))" $log
	answered=$(stat -c %s $log)
	printf "$2" >&$keyboard
}

# --- Processes

execute() {
	if [ -n "$target" ]; then enter "${hosts[$target]}" "$@"; else "$@"; fi
}

# Job control gives the job a process group, and keeps the shell from making it ignore SIGINT.
spawn() {
	jobs=$((jobs + 1))
	log=$state/job.$jobs
	: >$log
	set -m
	(
		trap : INT TERM USR1 HUP
		trap - ERR
		if [ -n "$target" ]; then
			# nsenter must outlive the signal, to pass on the command's status.
			exec env --ignore-signal=INT,TERM,USR1,HUP nsenter --target "${hosts[$target]}" --all env --default-signal -C /home/operator "$@"
		fi
		exec "$@"
	) >>$log 2>&1 </dev/null &
	started=$!
	set +m
	ln -sf $log $state/log.$started
}

finish() {
	local job=${1:-$started} code=0
	wait "$job" 2>/dev/null || code=$?
	rm -f $out
	cp "$state/log.$job" $out
	[ $code = "${status:-0}" ] || fail "exit code $code, want ${status:-0}: $(tail -n 20 $out)"
}

stop() {
	kill "-${signal:-INT}" -- "-${1:-$started}"
	finish "$@"
}

# --- Hosts

address() {
	ip address add "$1/24" dev br0
	[ $# = 1 ] || name_address "$@"
}

name_address() {
	local pid
	echo "$*" >>/etc/hosts
	for pid in "${hosts[@]}"; do
		enter "$pid" tee /etc/hosts </etc/hosts >/dev/null
	done
}

host() {
	CGROUPS=/sys/fs/cgroup boot /opt/manual "$1"
	hosts[$1]=$booted
	ip link add "to$booted" type veth peer name eth0 netns "$booted"
	ip link set "to$booted" master br0 up
	enter "$booted" sh -c "ip address add $2/24 dev eth0 && ip link set eth0 up"
	name_address "$2" "$1"
}

on() {
	local target=$1
	shift
	if declare -F "$1" >/dev/null; then "$@"; else execute "$@"; fi
}

# --- Checks

expect() { grep -qE -- "$1" $out || fail "the output lacks /$1/: $(tail -n 40 $out)"; }

prints() {
	local got
	got=$(on "$target" "${@:2}" 2>&1 | tr -d '\r') || true
	[ "$got" = "$1" ] || { echo "${*:2}: got '$got', want '$1'" >&2; return 1; }
}

shows() {
	local got
	got=$(on "$target" "${@:2}" 2>&1 | tr -d '\r') || true
	grep -qE -- "$1" <<<"$got" || { echo "${*:2}: got '$got', want /$1/" >&2; return 1; }
}

refused() {
	local got
	if got=$(on "$target" "${@:2}" 2>&1); then fail "${*:2} has succeeded: $got"; fi
	grep -qE -- "$1" <<<"$got" || fail "${*:2}: got '$got', want /$1/"
}

await() {
	local deadline=$((SECONDS + ${patience:-60}))
	until on "$target" "$@" >$state/await 2>&1; do
		[ $SECONDS -lt $deadline ] || fail "timed out waiting for $*: $(tail -n 20 $state/await)"
		sleep 0.1
	done
}

listening() { await bash -c ": </dev/tcp/${2:-127.0.0.1}/$1"; }

ip link add br0 address 02:00:00:00:00:01 type bridge
ip link set br0 up
. /opt/manual/page/script.sh
finish_block
[ "$(echo /opt/manual/page/$((current + 1)).*)" = "/opt/manual/page/$((current + 1)).*" ] || fail "the script ended before block $((current + 1))"
