// Package icu matches the regular expressions of MySQL 8, which have the syntax of the ICU library.
//
// Package functions uses it for REGEXP and the REGEXP_ functions. The engine is vitess's port of ICU. This package
// adds MySQL's errors, replacement texts and limits.
//
// A Matcher belongs to one execution of a statement. Texts are in UTF-8, and positions count code points from 0.
//
// # Limits
//
// The engine backtracks. The steps for one subject and the size of the stack are limited, as by the defaults of
// MySQL's regexp_time_limit and regexp_stack_limit.
package icu
