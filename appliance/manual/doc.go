// Package manual tests README.md and docs/*.md: it runs their commands as they are printed, and checks their links.
//
// Each page runs on a sealed machine, which has its own namespaces and systemd, and whose root file system is an overlay
// in memory over the real one. A page may install packages, create users and start services; none of it reaches the
// real machine, which only lends an empty cgroup for the time of the run. There is no route to other machines. The test
// needs root, systemd's files and cgroup2, and is skipped without them. Commands run as root, so a missing sudo goes unnoticed.
//
//	PANDA_TEST=long go test ./appliance/manual -run 'TestPages/^backup$' -v
//
// `make test` runs the pages in gatePages, and checks that every block of every page is run or skipped with a reason.
//
// # Adding a page
//
// The script of docs/NAME.md is testdata/pages/NAME.sh, and that of README.md is testdata/pages/readme.sh. It is run by
// bash -eu in an empty directory. panda is in /usr/local/bin, a private copy of the repository in /src, and the original
// servers in $PEERS. The script names every fenced block in page order, except those of the languages text and json:
//
//	block 'panda serve --data'            # selects the next block, which must contain this text
//	start 1                               # its first command keeps running, as in another terminal
//	listening 6379
//	run 2-3
//	expect '^OK$'
//	prints hello redis-cli get greeting   # check the outcome, not only the exit code
//	stop
//	skip 'docker run' 'needs Docker'      # the next block is not run, for this reason
//
// `block` and `skip` begin a line, and take their arguments in single quotes. Each command of a selected block must be
// used by one of the following functions, and may be used again. RANGE is N or N-M, and counts commands, not lines; the
// default is the whole block. A block in another language than sh is one command.
//
//	run [RANGE]          runs commands in one shell. `status=2 run` expects that exit code
//	start [N]            runs a command in the background. $started is its job, and $log the file with its output
//	converse N           like start, on a terminal. `answer REGEXP KEYS` waits for a prompt, and types: 'secret\n', '\003'
//	text [RANGE]         prints commands: `text | mysql`, `text >panda.toml`
//	omit RANGE REASON    leaves commands out
//	fill OLD NEW         replaces a placeholder, such as a token or a time, in the selected block
//
// Processes and hosts:
//
//	spawn COMMAND...     like start, for a command that the page does not print
//	on_terminal TEXT     like converse, for such a command
//	stop [JOB]           presses Ctrl-C, or sends $signal, and then calls finish
//	finish [JOB]         waits for the job, which must exit with $status or 0
//	address IP [NAME]    gives this machine an address in a /24 network
//	host NAME IP         boots another machine in that network
//	on NAME COMMAND...   runs a program or any of these functions there: `on db1 run 2`
//	needs PROGRAM...     skips the page if a program or file is missing
//
// Checks (a command that fails also fails the page):
//
//	expect REGEXP              the output of the last run, stop or finish has a matching line. It is in the file $out
//	prints TEXT COMMAND...     the command prints exactly this
//	shows REGEXP COMMAND...    the command prints a matching line
//	refused REGEXP COMMAND...  the command fails, and prints a matching line
//	await COMMAND...           repeats a command, prints or shows until it succeeds, for $patience or 60 seconds
//	listening PORT [IP]        waits for a port
//
// testdata/servers.sh installs panda's package and MySQL, and has clients and sample tables. Debian's units of
// memcached and Redis are present, and stopped.
package manual
