// Package syncmap provides a sync.Map for the fields of widely used structs, to save build time.
//
// A package compiles the methods of every generic type that it can reach through the fields and method signatures of the
// types that it uses, even unexported ones. sync.Map is built on generic types, which a Map does not name.
// memory.TreeRef and datadir.innodbOf hide B-trees and the InnoDB engine for the same reason. A test in
// appliance/cmd/panda checks the result.
package syncmap
