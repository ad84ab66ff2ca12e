// Package mysql8 contains only tests. They compare panda's 8.4 personality with MySQL 8.4 on generated statements,
// real applications, and the test suites of Django and SQLAlchemy.
// They belong to the long tier; the gate has the recorded mysql8-*.txt scripts of package sqlscript.
// TestDjangoTime, in the bench tier, times a part of Django's suite on both servers.
//
// Each query runs on panda in several ways: twice as it is, so that the second run uses the caches, with
// panda_optimizer = OFF, as a prepared statement, and through a view. All must give MySQL's answer.
package mysql8
