// Package secure implements `panda secure`: it gives every port of a node a password and a certificate.
//
// It writes files into the directory of settings beside panda.toml, which appliance/cli reads at the node's next start.
// secure.toml refers to the other files, and is written last.
//
// # Invariants
//
//  1. An existing password or certificate is kept, whether the operator or an earlier run created it.
//  2. redis.conf and my.cnf are neither read nor changed. At each start, the settings supply whatever those files do
//     not set.
//  3. Only the owner and the node's group can read a file with a secret.
package secure
