package lexer

import (
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// Together, depthMax and chainMax bound the height of every syntax tree, and therefore the stack depth of all code that
// walks one. With its default thread_stack, MySQL 5.5 fails before it reaches either limit.
const (
	depthMax = 5000 // nested parentheses, calls and blocks
	chainMax = 5000 // operators that take the result of the previous one, as in a+b+c

	// workMax bounds the total size of all subtrees, in tokens, because the compiler inspects the operands at each
	// level. The limit is large enough for the tallest allowed chain. Each token raises the limit by workPerToken, so a
	// flat statement may have any length.
	workMax      = 36_000_000
	workPerToken = 24

	// listMax bounds lists of columns, arguments, tables, alterations and the like.
	listMax = 1 << 16

	// repeatedMax bounds the tokens that are compiled or evaluated more than once.
	repeatedMax = 2_000_000

	// tokenBytes is the memory that a token takes in the syntax tree and the plan, on average.
	tokenBytes = 128

	checkInterval = 1024 // tokens
)

// complexity measures the statement being parsed, to enforce the limits on size and nesting.
type complexity struct {
	depth    int
	chain    int // the longest chain of operators below the current point
	tokens   int
	repeated int
	work     int
}

// countToken counts a token.
func (r *Scanner) countToken() {
	r.work += r.depth
	if r.tokens++; r.tokens%checkInterval == 0 {
		r.checkWork()
		if available := memlimit.Available(); available > 0 && int64(r.TokenCount())*tokenBytes > available/3*2 || !memlimit.Fits(checkInterval*tokenBytes) {
			panic(parseAbort{errno.NoMemory("a statement of this size")})
		}
	}
}

func (r *Scanner) checkWork() {
	if r.work > workMax+workPerToken*r.tokens {
		panic(parseAbort{errno.TooDeep("the statement has too many deeply nested expressions")})
	}
}

// TokenCount returns the number of tokens so far, repeated ones included.
func (r *Scanner) TokenCount() int { return r.tokens + r.repeated }

// CountRepeated counts tokens that will be compiled or evaluated once more.
func (r *Scanner) CountRepeated(tokens int) {
	if r.repeated += tokens; r.repeated > repeatedMax+r.tokens {
		panic(parseAbort{errno.TooDeep("common table expressions or the operands of CASE or NULLIF are too large or too deeply nested")})
	}
}

// Enter increases the nesting depth and fails beyond depthMax. Each call is paired with Leave.
func (r *Scanner) Enter() {
	if r.depth++; r.depth > depthMax {
		r.FailWith(errno.ParserStackFull)
	}
}

// Leave undoes Enter.
func (r *Scanner) Leave() { r.depth-- }

// BeginChain starts to measure a subtree. Pass its result to EndChain.
func (r *Scanner) BeginChain() (outer int) {
	outer, r.chain = r.chain, 0
	return outer
}

// EndChain ends the subtree that BeginChain started.
func (r *Scanner) EndChain(outer int) { r.chain = max(r.chain, outer) }

// CountChainLink counts an operator that a parser loop has added above a subtree. The parameter `start` is the
// TokenCount at which the subtree began.
func (r *Scanner) CountChainLink(start int) {
	if r.chain++; r.chain > chainMax {
		panic(parseAbort{errno.TooDeep("an expression or a join has more than %d operators in a row", chainMax)})
	}
	r.work += r.TokenCount() - start
	r.checkWork()
}
