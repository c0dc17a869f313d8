// The command api prints what the public packages of the Go module in a folder offer, as JSON: a list of facts for each.
//
// A later version is compatible if it still has every fact. So no fact names a parameter, and whatever can't grow without
// breaking a program, such as an interface, is a single fact. Releases have recorded these texts: keep their spelling.
package main

import (
	"encoding/json"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: api FOLDER")
	}
	list := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Name}} {{.DepOnly}} {{.Export}}", "./...")
	list.Dir, list.Stderr = os.Args[1], os.Stderr
	output, err := list.Output()
	if err != nil {
		log.Fatal(err)
	}
	compiled, facts := map[string]string{}, map[string][]string{}
	reader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(compiled[path])
	})
	// A package comes after those that it imports.
	for _, line := range strings.Split(strings.TrimSuffix(string(output), "\n"), "\n") {
		words := strings.SplitN(line, " ", 4)
		path, name, isDependency := words[0], words[1], words[2] == "true"
		compiled[path] = words[3]
		if isDependency || name == "main" || slices.Contains(strings.Split(path, "/"), "internal") {
			continue
		}
		pkg, err := reader.Import(path)
		if err != nil {
			log.Fatal(err)
		}
		facts[path] = (&listing{pkg: pkg, seen: map[*types.TypeName]bool{}}).all()
	}
	if err := json.NewEncoder(os.Stdout).Encode(facts); err != nil {
		log.Fatal(err)
	}
}

type listing struct {
	pkg   *types.Package
	seen  map[*types.TypeName]bool
	facts []string
}

func (l *listing) add(format string, values ...any) {
	l.facts = append(l.facts, fmt.Sprintf(format, values...))
}

func (l *listing) all() []string {
	l.add("package %s", l.pkg.Name())
	for _, name := range l.pkg.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		switch object := l.pkg.Scope().Lookup(name).(type) {
		case *types.Const:
			l.add("const %s %s", name, l.text(object.Type()))
			if name != "Version" {
				l.add("const %s = %s", name, object.Val().ExactString())
			}
		case *types.Var:
			l.add("var %s %s", name, l.text(object.Type()))
		case *types.Func:
			l.add("func %s%s", name, l.signature(object.Signature()))
		case *types.TypeName:
			l.addType(object)
		}
	}
	slices.Sort(l.facts)
	return l.facts
}

func (l *listing) addType(object *types.TypeName) {
	if l.seen[object] {
		return
	}
	l.seen[object] = true
	name, own := object.Name(), types.Unalias(object.Type())
	if object.IsAlias() {
		l.add("type %s = %s", name, l.text(own))
		return
	}
	parameters := l.typeParameters(own.(*types.Named).TypeParams())
	if record, ok := own.Underlying().(*types.Struct); ok {
		l.add("type %s%s struct", name, parameters)
		for i := range record.NumFields() {
			if field := record.Field(i); field.Exported() {
				l.add("field %s.%s", name, l.field(field))
				if tag, ok := reflect.StructTag(record.Tag(i)).Lookup("json"); ok {
					key, _, _ := strings.Cut(tag, ",")
					l.add("field %s.%s has the JSON key %s", name, field.Name(), key)
				}
			}
		}
	} else {
		l.add("type %s%s %s", name, parameters, l.text(own.Underlying()))
	}
	if types.Comparable(own) {
		l.add("type %s is comparable", name)
	}
	for prefix, receiver := range map[string]types.Type{"": own, "*": types.NewPointer(own)} {
		methods := types.NewMethodSet(receiver)
		for i := range methods.Len() {
			if method := methods.At(i); method.Obj().Exported() {
				l.add("method (%s%s) %s%s", prefix, name, method.Obj().Name(), l.signature(method.Type().(*types.Signature)))
			}
		}
	}
}

func (l *listing) field(field *types.Var) string {
	if field.Embedded() {
		return field.Name() + " embeds " + l.text(field.Type())
	}
	return field.Name() + " " + l.text(field.Type())
}

func joined(count int, item func(int) string) string {
	items := make([]string, count)
	for i := range items {
		items[i] = item(i)
	}
	return strings.Join(items, ", ")
}

func (l *listing) typeParameters(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	return "[" + joined(list.Len(), func(i int) string { return l.text(list.At(i)) + " " + l.text(list.At(i).Constraint()) }) + "]"
}

func (l *listing) signature(s *types.Signature) string {
	parameters := joined(s.Params().Len(), func(i int) string {
		text := l.text(s.Params().At(i).Type())
		if s.Variadic() && i == s.Params().Len()-1 {
			return "..." + strings.TrimPrefix(text, "[]")
		}
		return text
	})
	results := joined(s.Results().Len(), func(i int) string { return l.text(s.Results().At(i).Type()) })
	return fmt.Sprintf("%s(%s) (%s)", l.typeParameters(s.TypeParams()), parameters, results)
}

// text spells a type in the same way with every version of Go. It also lists the unexported types that it meets.
func (l *listing) text(t types.Type) string {
	switch t := t.(type) {
	case *types.Alias:
		// The standard library may turn one of its types into an alias.
		if pkg := t.Obj().Pkg(); pkg != nil && pkg != l.pkg {
			return pkg.Path() + "." + t.Obj().Name()
		}
		return l.text(types.Unalias(t))
	case *types.Named:
		name, arguments := t.Obj().Name(), t.TypeArgs()
		if pkg := t.Obj().Pkg(); pkg == l.pkg {
			l.addType(t.Obj())
		} else if pkg != nil {
			name = pkg.Path() + "." + name
		}
		if arguments.Len() > 0 {
			name += "[" + joined(arguments.Len(), func(i int) string { return l.text(arguments.At(i)) }) + "]"
		}
		return name
	case *types.TypeParam:
		return fmt.Sprint("$", t.Index())
	case *types.Pointer:
		return "*" + l.text(t.Elem())
	case *types.Slice:
		return "[]" + l.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), l.text(t.Elem()))
	case *types.Map:
		return fmt.Sprintf("map[%s]%s", l.text(t.Key()), l.text(t.Elem()))
	case *types.Chan:
		kinds := map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}
		return kinds[t.Dir()] + l.text(t.Elem())
	case *types.Signature:
		return "func" + l.signature(t)
	case *types.Struct:
		return "struct{" + joined(t.NumFields(), func(i int) string { return l.field(t.Field(i)) }) + "}"
	case *types.Interface:
		if t.Empty() {
			return "any"
		}
		if t.IsMethodSet() {
			method := func(i int) string { return t.Method(i).Name() + l.signature(t.Method(i).Signature()) }
			return "interface{" + joined(t.NumMethods(), method) + "}"
		}
	}
	return types.TypeString(t, types.RelativeTo(l.pkg))
}
