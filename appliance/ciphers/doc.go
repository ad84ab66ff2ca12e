// Package ciphers parses cipher lists in OpenSSL's syntax, as used in the original servers' settings, and translates
// the lists to Go's cipher suites. It imports no other package of this module.
package ciphers
