// Package secure implements `panda secure`: it gives every port of a node a password and a certificate.
//
// It writes files into the settings directory beside panda.toml. appliance/cli reads that directory at the node's next
// start.
// secure.toml refers to the other files, and is written last.
//
// # Invariants
//
//  1. An existing password or certificate is kept, whether the operator or an earlier run created it.
//  2. redis.conf and my.cnf are neither read nor changed. At each start, panda's settings supply whatever those two
//     files do not set.
//  3. Only the owner and the node's group can read a file with a secret.
package secure
