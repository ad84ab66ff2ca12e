// Package varbin encodes numbers, flags and byte strings for messages between nodes.
//
// Numbers are varints, and strings are length-prefixed. A message has no field tags, so a later release may only add
// fields at its end. A Reader remembers its first error, so a decoder checks once, after the last field.
package varbin
