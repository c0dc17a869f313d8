// The command declarations prints the exported names of the packages in some folders, as JSON. ../../reference_page.py
// describes the fields. Types are copied from the source, so that every version of Go prints the same.
package main

import (
	"encoding/json"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"log"
	"os"
	"path/filepath"
	"strings"
)

type entry struct {
	Name    string   `json:"name"`
	Forms   []form   `json:"forms,omitempty"`
	Bases   []string `json:"bases,omitempty"`
	Fields  []row    `json:"fields,omitempty"`
	Values  []group  `json:"values,omitempty"`
	Members []entry  `json:"members,omitempty"`
}

type form struct {
	Code string `json:"code"`
	Doc  string `json:"doc"`
}

type row struct {
	Name string `json:"name"`
	Type string `json:"type"`
	Doc  string `json:"doc"`
}

type group struct {
	Doc  string `json:"doc"`
	Rows []row  `json:"rows"`
}

var (
	files   = token.NewFileSet()
	sources = map[string][]byte{}
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	packages := map[string][]entry{}
	for _, folder := range os.Args[1:] {
		pkg := read(folder)
		top := entry{Name: pkg.Name, Forms: []form{{Doc: pkg.Doc}}, Members: functions(pkg.Funcs, "")}
		if found := values(append(pkg.Consts, pkg.Vars...)); found != nil {
			top.Members = append(top.Members, entry{Name: "Constants and variables", Values: found})
		}
		packages[pkg.Name] = []entry{top}
		for _, each := range pkg.Types {
			packages[pkg.Name] = append(packages[pkg.Name], describe(each))
		}
	}
	must(os.Stdout.Write(must(json.Marshal(packages))))
}

func read(folder string) *doc.Package {
	var trees []*ast.File
	for _, path := range must(filepath.Glob(filepath.Join(folder, "*.go"))) {
		if !strings.HasSuffix(path, "_test.go") {
			sources[path] = must(os.ReadFile(path))
			trees = append(trees, must(parser.ParseFile(files, path, sources[path], parser.ParseComments)))
		}
	}
	return must(doc.NewFromFiles(files, trees, filepath.Base(folder)))
}

func between(start, end token.Pos) string {
	file := files.File(start)
	return string(sources[file.Name()][file.Offset(start):file.Offset(end)])
}

func functions(list []*doc.Func, prefix string) (found []entry) {
	for _, each := range list {
		code := between(each.Decl.Pos(), each.Decl.Type.End())
		found = append(found, entry{Name: prefix + each.Name, Forms: []form{{code, each.Doc}}})
	}
	return found
}

func values(list []*doc.Value) (found []group) {
	for _, each := range list {
		block := group{Doc: each.Doc}
		for _, spec := range each.Decl.Specs {
			spec := spec.(*ast.ValueSpec)
			for i, name := range spec.Names {
				value := ""
				if i < len(spec.Values) {
					switch literal := spec.Values[i].(type) {
					case *ast.BasicLit, *ast.UnaryExpr:
						value = between(literal.Pos(), literal.End())
					}
				}
				block.Rows = append(block.Rows, row{name.Name, value, spec.Doc.Text() + spec.Comment.Text()})
			}
		}
		found = append(found, block)
	}
	return found
}

func describe(kind *doc.Type) entry {
	spec := kind.Decl.Specs[0].(*ast.TypeSpec)
	found := entry{Name: kind.Name, Values: values(append(kind.Consts, kind.Vars...))}
	found.Members = append(functions(kind.Funcs, ""), functions(kind.Methods, kind.Name+".")...)
	end := spec.End()
	if record, ok := spec.Type.(*ast.StructType); ok {
		end = record.Fields.Opening
		for _, field := range record.Fields.List {
			text := between(field.Type.Pos(), field.Type.End())
			if field.Names == nil {
				found.Bases = append(found.Bases, text)
			}
			for _, name := range field.Names {
				found.Fields = append(found.Fields, row{name.Name, text, field.Doc.Text() + field.Comment.Text()})
			}
		}
	}
	found.Forms = []form{{"type " + between(spec.Pos(), end), kind.Doc}}
	return found
}
