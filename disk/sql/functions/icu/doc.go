// Package icu matches the regular expressions of MySQL 8, which have the syntax of the ICU library.
//
// Package functions uses it for REGEXP and the REGEXP_ functions. The engine is vitess's port of ICU. This package
// adds MySQL's errors, replacement texts and limits.
//
// A Matcher belongs to one execution of a statement. Texts are in UTF-8, and positions count code points from 0.
//
// # Limits
//
// The engine backtracks. It has a fixed limit of steps, which applies to the attempt at one position; a search resets the
// engine a limited number of times. That limit and the size of a pattern's frames bound the stack.
package icu
