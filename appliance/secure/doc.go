// Package secure implements `panda secure`: it gives every port of a node a password and a certificate.
//
// It writes files into the directory of settings beside panda.toml, which appliance/cli reads at the node's next start.
// secure.toml names the others, and is written last.
//
// # Invariants
//
//  1. A password or certificate that exists is kept, whether it is the operator's or that of an earlier run.
//  2. Of the operator's files only redis.conf and my.cnf change, each by one line that includes a file.
//  3. Only the owner and the service's group can read a file with a secret.
package secure
