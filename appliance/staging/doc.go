// Package staging fills an empty directory so that a server never starts on a partial result. A restore builds its
// files in a staging directory and then publishes them. A server calls Check before it uses a directory.
package staging
