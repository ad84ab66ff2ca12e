// Package textfile normalizes text files, so that a file saved by Notepad or PowerShell gives the
// same result as one saved by vi.
//
// The readers of configuration and password files call this package before they parse any line. It imports no
// other package of this module.
//
// It handles:
//
//   - a byte order mark
//   - UTF-16 in either byte order, with or without a mark
//   - the line endings of Windows and classic Mac OS
//
// All other bytes are left unchanged, because a password may contain any byte.
package textfile
