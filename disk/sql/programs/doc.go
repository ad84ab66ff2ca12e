// Package programs compiles and runs MySQL 5.5 stored programs: procedures, functions, triggers and events.
//
// Package sql compiles a program when it is created or first used, caches it, and implements Host, which
// executes the program's SQL statements and opens its cursors. A Program is immutable, so sessions share
// it. Each execution has its own frame, whose variables a statement sees as Locals.
//
// A Routine is a row of mysql.proc and an EventDefinition a row of mysql.event. Routines and EventQueue
// hold a server's routines and events; the queue also tracks when each event is next due.
//
// # Execution
//
// The compiler (compile.go) turns each statement into a step, and run.go interprets the tree of steps.
// When a step fails or raises warnings, findHandler (handler.go) chooses the handler that names the
// condition most specifically, in any enclosing block, as MySQL 5.5 does. An EXIT handler then ends its
// block; a CONTINUE handler resumes at the next step. Calls and triggers start in call.go.
//
// Each execution has its own DiagnosticsArea (diagnostics.go), which is merged into the caller's at the end,
// except after a successful trigger. The caller's handlers see an error that ended the program, and any unhandled
// warnings from the program's last step. Everything else is only listed by SHOW WARNINGS.
//
// GET DIAGNOSTICS (getdiagnostics.go) reads the conditions. The personality decides how long they last, and which
// handler catches them.
//
// # Invariants
//
//  1. An expression without subqueries, stored functions, user variables or system variables is compiled
//     once. The Host evaluates the others.
//  2. A program owns its AST and may modify it. In a trigger, NEW.x and OLD.x become local variables.
//  3. The compiler rejects whatever CREATE rejects in MySQL, with the same errors.
package programs
