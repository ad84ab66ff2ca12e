package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// MySQL 8 says REPLICA for SLAVE, and SOURCE for MASTER. Both vocabularies give the same statements.

// term returns the current token as written, in lower case.
func (p *parser) term() string { return strings.ToLower(p.Slice(p.Tok.From, p.Tok.To)) }

// acceptTerm reads a word that need not be a keyword.
func (p *parser) acceptTerm(word string) bool {
	if p.term() != word {
		return false
	}
	p.Next()
	return true
}

func (p *parser) expectTerm(word string) {
	if !p.acceptTerm(word) {
		p.Fail()
	}
}

// acceptReplica reads SLAVE or REPLICA.
func (p *parser) acceptReplica() bool { return p.Accept(lexer.Slave) || p.acceptTerm("replica") }

// parseChannel reads an optional FOR CHANNEL. Only the default channel exists.
func (p *parser) parseChannel() {
	if !p.Accept(lexer.For) {
		return
	}
	if p.expectTerm("channel"); p.ParseString() != "" {
		p.FailWithCode(errno.NotSupportedYet, "named replication channels")
	}
}

// acceptShowReplica reads what follows SHOW in SHOW REPLICAS, SHOW REPLICA STATUS and SHOW BINARY LOG STATUS. It returns
// nil for other statements.
func (p *parser) acceptShowReplica() *ast.Show {
	s := &ast.Show{ReplicaTerms: true}
	switch {
	case p.acceptTerm("replicas"):
		s.What = ast.ShowSlaveHosts
	case p.acceptTerm("replica"):
		s.What = ast.ShowSlaveStatus
		p.Expect(lexer.Status)
		p.parseChannel()
	case p.Is(lexer.Binary) && p.Peek() != lexer.Logs:
		s.What = ast.ShowMasterStatus
		p.Next()
		p.expectTerm("log")
		p.Expect(lexer.Status)
	default:
		return nil
	}
	return s
}

// parseResetOption reads one item of RESET.
func (p *parser) parseResetOption() ast.ResetOption {
	switch {
	case p.acceptReplica():
		option := ast.ResetSlave
		if p.Accept(lexer.All) {
			option = ast.ResetSlaveAll
		}
		p.parseChannel()
		return option
	case p.Accept(lexer.Binary):
		p.Expect(lexer.Logs, lexer.And)
		if p.expectTerm("gtids"); p.Is(lexer.To) {
			p.FailWithCode(errno.NotSupportedYet, "RESET BINARY LOGS AND GTIDS TO")
		}
		return ast.ResetMaster
	}
	return ast.Named[ast.ResetOption](p.ExpectPhrase("master|query cache"))
}

// unsupportedMasterOptions are the options of CHANGE MASTER and START SLAVE UNTIL that are refused by name.
const unsupportedMasterOptions = "master_bind|master_ssl_crl|master_ssl_crlpath|" +
	"master_tls_version|master_tls_ciphersuites|master_compression_algorithms|" +
	"master_zstd_compression_level|master_connection_auto_failover|network_namespace|privilege_checks_user|require_row_format|" +
	"require_table_primary_key_check|assign_gtids_to_anonymous_transactions|gtid_only|sql_after_mts_gaps"

// parseMasterOptionName reads one of the options in either vocabulary, and returns its name with MASTER.
func (p *parser) parseMasterOptionName(options string) string {
	name := strings.Replace(p.term(), "source_", "master_", 1)
	switch isIn := func(list string) bool { return strings.Contains("|"+list+"|", "|"+name+"|") }; {
	case isIn(options):
		p.Next()
	case isIn(unsupportedMasterOptions):
		p.FailWithCode(errno.NotSupportedYet, strings.ToUpper(p.term()))
	default:
		p.Fail()
	}
	return name
}
