// Package starter identifies the process that started this one. That is not always the parent: under systemd, the
// successor in an upgrade is a sibling of the process that started it.
package starter
