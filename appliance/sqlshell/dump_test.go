package sqlshell

import (
	"io"
	"strings"
	"testing"
)

func TestDumpWithoutItsLastLine(t *testing.T) {
	const first, last = "-- MySQL dump 10.13  Distrib 8.4.2\r\n--\n", "-- Dump completed on 2026-01-01\n"
	for script, isCut := range map[string]bool{first: true, first + last: false, first + last + first: true, "-- a script\n": false} {
		var warnings strings.Builder
		shell := New(nil, io.Discard, "table")
		shell.Warnings = &warnings
		if err := shell.Run(strings.NewReader(script)); err != nil || strings.Contains(warnings.String(), "cut off") != isCut {
			t.Errorf("%q: warnings %q, error %v", script, &warnings, err)
		}
	}
}
