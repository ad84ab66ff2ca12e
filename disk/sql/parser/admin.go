package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

var adminOptions = map[lexer.Kind]string{
	lexer.Check:    "quick|fast|medium|extended|changed|for upgrade",
	lexer.Repair:   "quick|extended|use_frm",
	lexer.Checksum: "quick|extended",
}

// parseAdmin reads ANALYZE, CHECK, CHECKSUM, OPTIMIZE and REPAIR TABLE.
func (p *parser) parseAdmin() ast.Statement {
	k := p.Tok.Kind
	a := &ast.Admin{Action: ast.Named[ast.AdminAction](lexer.Lower(p.TakeString()))}
	if k != lexer.Check && k != lexer.Checksum {
		a.Local = p.AcceptNoBinlog()
	}
	p.ExpectPhrase("table|tables")
	if k == lexer.Check {
		p.rejectInProgram("CHECK")
	}
	a.Tables = p.parseTableNames()
	p.refuseClause(k == lexer.Analyze && p.personality.HasDictionaryCatalog() && p.IsOneOf(lexer.Update, lexer.Drop), "histograms")
	a.Options = p.parseAdminOptions(k)
	return a
}

func (p *parser) parseAdminOptions(k lexer.Kind) (options []string) {
	for adminOptions[k] != "" && (k != lexer.Checksum || options == nil) {
		option := p.AcceptPhrase(adminOptions[k])
		if option == "" {
			break
		}
		options = append(options, option)
	}
	return options
}

// parseCacheIndex reads CACHE INDEX … IN cache.
func (p *parser) parseCacheIndex() ast.Statement {
	p.Expect(lexer.Cache, lexer.Index)
	a := &ast.Admin{Action: ast.AdminCacheIndex, Cache: "default"}
	p.parseCachedTables(a, false)
	p.Expect(lexer.In)
	if !p.Accept(lexer.Default) {
		p.refuseIdleClause(true, "named key caches")
		a.Cache = p.ParseIdentifier()
	}
	return a
}

// parseLoadIndex reads LOAD INDEX INTO CACHE.
func (p *parser) parseLoadIndex() ast.Statement {
	p.Expect(lexer.Index, lexer.Into, lexer.Cache)
	a := &ast.Admin{Action: ast.AdminLoadIndex}
	p.parseCachedTables(a, true)
	return a
}

// parseCachedTables parses the tables of CACHE INDEX or LOAD INDEX, with index lists in the syntax of an index hint.
func (p *parser) parseCachedTables(a *ast.Admin, leaves bool) {
	p.ParseList(func() {
		t := p.parseTableName()
		a.Tables = append(a.Tables, t)
		if p.Accept(lexer.Partition) {
			p.Expect('(')
			if !p.Accept(lexer.All) {
				a.Partitions = p.ParseIdentifiers()
			}
			p.Expect(')')
		}
		if p.AcceptOne(lexer.Key, lexer.Index) != 0 {
			hint := ast.IndexHint{Use: true}
			p.ParseParenListOrEmpty(func() { hint.Names = append(hint.Names, p.parseKeyName()) })
			t.Hints = []ast.IndexHint{hint}
		}
		if leaves && p.Accept(lexer.Ignore) {
			p.Expect(lexer.Leaves)
			a.Options = append(a.Options, "ignore leaves")
		}
	})
}

// parseFlush parses FLUSH and its options.
func (p *parser) parseFlush() ast.Statement {
	p.Next()
	f := &ast.Flush{Local: p.AcceptNoBinlog()}
	if p.AcceptOne(lexer.Table, lexer.Tables) != 0 {
		f.What = []ast.FlushOption{ast.FlushTables}
		if lexer.IsIdentifier(p.Tok.Kind) || p.Is('.') {
			f.Tables = p.parseTableNames()
		}
		if p.Accept(lexer.With) {
			p.Expect(lexer.Read, lexer.Lock)
			f.ReadLock = true
		} else if p.Accept(lexer.For) {
			p.expectTerm("export")
			p.FailWithCode(errno.NotSupportedYet, "FLUSH TABLES FOR EXPORT")
		}
		return f
	}
	p.ParseList(func() {
		f.What = append(f.What, ast.Named[ast.FlushOption](p.ExpectPhrase("error logs|engine logs|general logs|slow logs|binary logs|relay logs|query cache|"+
			"hosts|privileges|logs|status|slave|master|des_key_file|user_resources")))
	})
	return f
}

func (p *parser) parseReset() ast.Statement {
	p.Next()
	if p.acceptTerm("persist") {
		return p.parseResetPersist()
	}
	r := &ast.Reset{}
	p.ParseList(func() {
		r.What = append(r.What, p.parseResetOption())
	})
	return r
}

func (p *parser) parsePurge() ast.Statement {
	p.Next()
	p.ExpectPhrase("master logs|binary logs")
	if p.Accept(lexer.To) {
		return &ast.Purge{To: p.ParseString()}
	}
	p.Expect(lexer.Before)
	return &ast.Purge{Before: p.parseExpr()}
}

func (p *parser) parseKill() ast.Statement {
	p.Next()
	return &ast.Kill{Query: p.AcceptOne(lexer.Query, lexer.Connection) == lexer.Query, ID: p.parseExpr()}
}

func (p *parser) parseHelp() ast.Statement {
	p.Next()
	p.rejectInProgram("HELP")
	return &ast.Help{Topic: p.ParseIdentifierOrString()}
}

// parseReplication parses START SLAVE and STOP SLAVE, and the forms SLAVE START and SLAVE STOP.
func (p *parser) parseReplication() ast.Statement {
	r := &ast.Replication{Action: ast.StopSlave}
	verb := p.ExpectPhrase("start|stop|slave start|slave stop")
	if !strings.HasPrefix(verb, "slave") && !p.acceptReplica() {
		p.Fail()
	}
	if strings.HasSuffix(verb, "start") {
		r.Action = ast.StartSlave
	}
	for more := true; more; more = p.Accept(',') {
		if thread := p.AcceptPhrase("sql_thread|io_thread"); thread != "" {
			r.Threads = append(r.Threads, strings.TrimSuffix(thread, "_thread"))
		}
	}
	if r.Action == ast.StartSlave && p.Accept(lexer.Until) {
		r.Options = map[string]ast.Expr{}
		p.ParseList(func() { p.parseMasterOption(r, masterPositionOptions+"|sql_before_gtids|sql_after_gtids") })
	}
	p.parseChannel()
	return r
}

const (
	masterPositionOptions = "master_log_file|relay_log_file|master_log_pos|relay_log_pos"
	masterStringOptions   = "|master_host|master_user|master_password|master_ssl_ca|master_ssl_capath|master_ssl_cert|master_ssl_cipher|master_ssl_key|master_public_key_path"
	masterOtherOptions    = "|master_port|master_connect_retry|master_ssl|master_ssl_verify_server_cert|master_heartbeat_period|ignore_server_ids" +
		"|master_auto_position|master_delay|master_retry_count|get_master_public_key"
)

func (p *parser) parseChangeMaster() ast.Statement {
	if p.Expect(lexer.Change); !p.Accept(lexer.Master) {
		if p.Expect(lexer.Replication); p.acceptTerm("filter") {
			p.FailWithCode(errno.NotSupportedYet, "CHANGE REPLICATION FILTER")
		}
		p.Expect(lexer.Source)
	}
	p.Expect(lexer.To)
	r := &ast.Replication{Action: ast.ChangeMaster, Options: map[string]ast.Expr{}}
	p.ParseList(func() { p.parseMasterOption(r, masterPositionOptions+masterStringOptions+masterOtherOptions) })
	p.parseChannel()
	return r
}

func (p *parser) parseMasterOption(r *ast.Replication, options string) {
	name := p.parseMasterOptionName(options)
	p.Expect('=')
	switch {
	case strings.HasSuffix(name, "_file"), strings.HasSuffix(name, "_gtids"), strings.Contains(masterStringOptions+"|", "|"+name+"|"):
		r.Options[name] = &ast.Literal{Kind: ast.LiteralString, Text: p.ParseStringBytes()}
	case name == "ignore_server_ids":
		row := &ast.Row{}
		p.ParseParenListOrEmpty(func() { row.Items = append(row.Items, p.parseNumberLiteral()) })
		r.Options[name] = row
	default:
		r.Options[name] = p.parseNumberLiteral()
	}
}

func (p *parser) parseNumberLiteral() ast.Expr {
	if !p.IsOneOf(lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral, lexer.DecimalLiteral, lexer.FloatLiteral, lexer.HexLiteral) {
		p.Fail()
	}
	return p.parsePrimary()
}

func (p *parser) parseBinlog() ast.Statement {
	p.Next()
	return &ast.Binlog{Event: p.ParseStringBytes()}
}

func (p *parser) parsePlugin() ast.Statement {
	s := &ast.Plugin{Remove: p.Is(lexer.Uninstall)}
	p.Next()
	p.Expect(lexer.Plugin)
	s.Name = p.ParseIdentifier()
	if !s.Remove {
		p.Expect(lexer.Soname)
		s.File = p.ParseString()
	}
	return s
}

// parseServer parses the rest of CREATE, ALTER or DROP SERVER.
func (p *parser) parseServer(action ast.Verb) ast.Statement {
	s := &ast.Server{Action: action}
	if action == ast.VerbDrop {
		s.IfExists = p.AcceptIfExists()
	}
	s.Name = p.ParseIdentifierOrString()
	if action == ast.VerbDrop {
		return s
	}
	if action == ast.VerbCreate {
		p.Expect(lexer.Foreign, lexer.Data, lexer.Wrapper)
		s.Wrapper = p.ParseIdentifierOrString()
	}
	p.Expect(lexer.Options)
	s.Options = map[string]string{}
	p.ParseParenList(func() {
		name := p.ExpectPhrase("user|host|database|owner|password|socket|port")
		if name != "port" {
			s.Options[name] = p.ParseString()
			return
		}
		s.Options[name] = string(p.Value())
		p.ParseNumber()
	})
	return s
}
