// Package redissentinel tests a cluster with one owner with the applications that people run on Redis Sentinel. It has
// only tests, which the long tier runs in the network namespaces of package mysqlcluster.
//
// The applications are in ../testdata/clients/redis, and ../redis-clients.sh installs and starts them. They run on a host
// of their own, and find the master "mymaster" through these variables:
//
//	SENTINELS          host:port of each node, separated by commas
//	PASSWORD           Redis's, if there is one
//	SENTINEL_PASSWORD  likewise
//
// A counter increments the key that it is given ten times a second, after a read from a replica if its client can do that.
//
// A job queue enqueues numbered jobs until as many are acknowledged as the file $JOBS_DIR/wanted has bytes. It appends the
// acknowledged numbers to the file "sent" there, and its workers append those that they have run to "done". With $SERVER
// it connects to that address instead of asking Sentinel.
//
// PANDA_TEST_SCALE scales the jobs and faults of TestNoJobIsLost, and the flag -jobs sets the jobs of single libraries.
package redissentinel
