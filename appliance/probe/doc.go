// Package probe serves health checks to orchestrators and load balancers on other hosts.
//
// appliance opens a Server in every mode if the environment has PANDA_HEALTH_LISTEN. The container image's entry point
// defaults it to the empty value, because a default port could be one that this or another container needs. Unlike the
// admin port, the port may listen on any address, because it answers only with a status:
//
//	GET /livez    200 unless the server hangs; also while it starts and stops
//	GET /readyz   200 while clients should be sent to this server
//	GET /metrics  the admin port's metrics, if PANDA_HEALTH_METRICS is set
//
// The same paths are served on an abstract Unix socket that is named after the mount namespace, and there the answer
// includes the reason. Ask uses that socket, so the image's HEALTHCHECK needs no writable file, and never reaches
// another container that shares the network.
package probe
