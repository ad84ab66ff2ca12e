package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseTablespace parses CREATE, ALTER and DROP for TABLESPACE and LOGFILE GROUP. No supported engine has them, but
// MySQL parses the statement before it reports the lack of support.
func (p *parser) parseTablespace(action ast.Verb) ast.Statement {
	t := &ast.Tablespace{Action: action, Logs: p.ExpectPhrase("tablespace|logfile group") != "tablespace"}
	t.Name = p.ParseIdentifier()
	if action == ast.VerbAlter && !t.Logs && p.AcceptPhrase("read_only|read_write|not accessible") != "" {
		return t
	}
	if action != ast.VerbDrop {
		p.ExpectPhrase(lexer.Either(t.Logs, "add undofile|add redofile", "add datafile|drop datafile|change datafile"))
		t.File = p.ParseString()
		if p.AcceptPhrase("use logfile group") != "" {
			p.ParseIdentifier()
		}
	}
	for {
		p.Accept(',')
		switch p.AcceptPhrase("initial_size|autoextend_size|max_size|extent_size|undo_buffer_size|redo_buffer_size|nodegroup|" +
			"comment|engine|storage engine|wait|no_wait") {
		case "":
			return t
		case "wait", "no_wait":
		default:
			p.AcceptEqual()
			if p.IsIdentifierOrString() {
				p.Next()
			} else {
				p.ParseInteger()
			}
		}
	}
}
