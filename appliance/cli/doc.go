// Package cli implements the panda command line: it selects the program to run and defines panda's
// own commands. No other package imports cobra.
//
//	panda memcached -m 64    run with memcached's flags; also selected by argv[0]
//	panda redis-server       the same for Redis
//	panda mysqld             the same for MySQL
//	panda serve              run a node with safe defaults, from one configuration file
//	panda cluster            form and inspect a cluster
//	panda import             fill a server from another (appliance/warmup, appliance/migration)
//	panda export             print the tables of a MySQL data directory
//	panda status             show the state of a node or of any memcached (appliance/status)
//	panda snapshot           make a node take a snapshot
//	panda inspect            show the content and any damage of logs, snapshots and MySQL files
//	panda bench              generate load (perf/load)
//	panda sql                run SQL on a server or a data directory (appliance/sqlshell)
//	panda upgrade            hand a running node over to a new process
//	panda appliance          manage a machine that runs the boot image (firmware/remote)
//	panda tune               tune a dedicated host (firmware/tune)
//	panda completion         print shell completion scripts
//	panda version
//
// cobra does not parse the originals' flags; appliance/config parses memcached's flags. `panda memcached` does not even
// initialize cobra, because tests and scripts start it often and it must start quickly.
//
// A command's file holds its flags, help text and output; the work is done in other packages.
// Golden files are in testdata, and -rewrite regenerates them.
package cli
