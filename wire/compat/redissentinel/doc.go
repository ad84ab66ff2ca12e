// Package redissentinel runs typical Redis Sentinel applications against a one-owner cluster. It has only tests, which
// the long tier runs in the network namespaces of package mysqlcluster.
//
// The applications are in ../testdata/clients/redis, and ../redis-clients.sh installs and starts them. They run on a host
// of their own, and find the master "mymaster" through these variables:
//
//	SENTINELS          host:port of each node, separated by commas
//	PASSWORD           the Redis password, if there is one
//	SENTINEL_PASSWORD  the Sentinel password, if there is one
//
// A counter application increments a given key ten times a second. It reads from a replica first, if its client library
// supports replica reads.
//
// A job queue enqueues numbered jobs until the number of acknowledged jobs equals the size of the file
// $JOBS_DIR/wanted in bytes. It appends the acknowledged numbers to the file "sent" in $JOBS_DIR, and its workers append
// the numbers of completed jobs to "done". If a worker receives a job and the client library then drops it, the job is
// listed in "dropped" and does not count as lost by the server. If $SERVER is set, the job queue connects to that address
// instead of asking Sentinel.
//
// PANDA_TEST_SCALE scales the jobs and faults of TestNoJobIsLost, and the flag -jobs sets the number of jobs for
// individual libraries.
package redissentinel
