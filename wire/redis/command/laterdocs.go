package command

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// argument is a part of a command's syntax, as COMMAND DOCS shows it.
type argument struct {
	name, kind, token, version string
	flags                      []string
	parts                      []argument
}

func value(name, kind string) argument { return argument{name: name, kind: kind} }

func oneOf(name string, parts ...argument) argument {
	return argument{name: name, kind: "oneof", parts: parts}
}

func block(name string, parts ...argument) argument {
	return argument{name: name, kind: "block", parts: parts}
}

func tokens(words ...string) (list []argument) {
	for _, word := range words {
		list = append(list, argument{name: strings.ToLower(word), kind: "pure-token", token: word})
	}
	return list
}

func (a argument) after(token string) argument   { a.token = token; return a }
func (a argument) since(version string) argument { a.version = version; return a }
func (a argument) optional() argument            { a.flags = append(slices.Clip(a.flags), "optional"); return a }
func (a argument) many() argument                { a.flags = append(slices.Clip(a.flags), "multiple"); return a }

func bulk(text string) resp.Value { return resp.Value{Kind: '$', Text: []byte(text)} }

func addPair(m *resp.Value, key string, v resp.Value) { m.Values = append(m.Values, bulk(key), v) }

func (a argument) doc() resp.Value {
	doc := resp.Value{Kind: '%'}
	for _, pair := range [][2]string{{"name", a.name}, {"type", a.kind}, {"token", a.token}, {"since", a.version}} {
		if pair[1] != "" {
			addPair(&doc, pair[0], bulk(pair[1]))
		}
	}
	if a.kind == "key" {
		addPair(&doc, "key_spec_index", resp.Value{Kind: ':', Text: []byte("0")})
	}
	if a.flags != nil {
		flags := resp.Value{Kind: '~'}
		for _, flag := range a.flags {
			flags.Values = append(flags.Values, resp.Value{Kind: '+', Text: []byte(flag)})
		}
		addPair(&doc, "flags", flags)
	}
	addArguments(&doc, a.parts)
	return doc
}

func addArguments(doc *resp.Value, arguments []argument) {
	list := resp.Value{Kind: '*'}
	for _, a := range arguments {
		list.Values = append(list.Values, a.doc())
	}
	if len(arguments) > 0 {
		addPair(doc, "arguments", list)
	}
}

// fieldOf returns a pointer to the value of an existing key in a map reply.
func fieldOf(m *resp.Value, key string) *resp.Value {
	i := 0
	for string(m.Values[i].Text) != key {
		i += 2
	}
	return &m.Values[i+1]
}

// addLaterDocs adds laterCommands and laterOptions to the recorded reply of COMMAND DOCS.
func addLaterDocs(commands *resp.Value) {
	for _, c := range laterCommands {
		doc := resp.Value{Kind: '%'}
		for _, pair := range [][2]string{{"summary", ""}, {"since", c.since}, {"group", c.group}, {"complexity", ""}} {
			addPair(&doc, pair[0], bulk(pair[1]))
		}
		addArguments(&doc, c.arguments)
		parent := commands
		if container, _, ok := strings.Cut(c.Name, "|"); ok {
			parent = fieldOf(fieldOf(commands, container), "subcommands")
		}
		addPair(parent, c.Name, doc)
	}
	for name, option := range laterOptions {
		list := fieldOf(fieldOf(commands, name), "arguments")
		list.Values = append(list.Values, option.doc())
	}
}
