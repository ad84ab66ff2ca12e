package parser

import (
	"reflect"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/internal/namecase"
)

// foldNames turns the names of databases and tables, and table aliases, to lower case throughout an AST
// (lower_case_table_names=1). A string field called Schema or Table holds such a name in every kind of node.
func foldNames(s ast.Statement) {
	ast.Inspect(s, func(node any) bool {
		foldOwnNames(node)
		v := reflect.ValueOf(node).Elem()
		for i := range v.NumField() {
			if field := v.Field(i); field.Kind() == reflect.String && field.Len() > 0 {
				if name := v.Type().Field(i).Name; name == "Schema" || name == "Table" {
					field.SetString(namecase.Lower(field.String()))
				}
			}
		}
		return true
	})
}

// foldOwnNames folds the names that a node stores in fields not called Schema or Table.
func foldOwnNames(node any) {
	switch n := node.(type) {
	case *ast.TableName:
		n.Name, n.Alias = namecase.Lower(n.Name), namecase.Lower(n.Alias)
	case *ast.DerivedTable:
		n.Alias = namecase.Lower(n.Alias)
	case *ast.Insert:
		n.RowAlias = namecase.Lower(n.RowAlias)
	case *ast.CreateSchema:
		n.Name = namecase.Lower(n.Name)
	case *ast.AlterSchema:
		n.Name = namecase.Lower(n.Name)
	case *ast.DropSchema:
		n.Name = namecase.Lower(n.Name)
	case *ast.Grant:
		if !n.Kind.IsRoutine() {
			n.Name = namecase.Lower(n.Name)
		}
	case *ast.Show:
		switch n.What {
		case ast.ShowColumns, ast.ShowKeys, ast.ShowCreateTable, ast.ShowCreateView, ast.ShowCreateDatabase:
			n.Name = namecase.Lower(n.Name)
		case ast.ShowOpenTables:
			if n.Like != nil && utf8.Valid(n.Like) { // a pattern is still in the client's character set
				n.Like = []byte(namecase.Lower(string(n.Like)))
			}
		}
	}
}
