package jobboard

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layers has the module's folders from the bottom up. A folder may import only those of lower layers.
var layers = [][]string{
	{"expect", "handling", "history", "jsontext", "node", "pace", "shell", "testmode", "wire"},
	{"output", "replay"},
	{"transport", "worker"},
	{"jobboard"},
	{"jobboardtest", "outbox"},
}

func layerOf(folder string) int {
	return slices.IndexFunc(layers, func(layer []string) bool { return slices.Contains(layer, folder) })
}

type sourceFile struct {
	name, folder string
	text         []byte
	imports      []string
}

// sourceFiles returns the module's files, apart from the tests.
func sourceFiles(t *testing.T) (files []sourceFile) {
	module := os.DirFS("..")
	err := fs.WalkDir(module, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file := sourceFile{name: name, folder: strings.TrimPrefix(path.Dir(name), "internal/")}
		file.text, _ = fs.ReadFile(module, name)
		parsed, err := parser.ParseFile(token.NewFileSet(), name, file.text, parser.ImportsOnly)
		for _, each := range parsed.Imports {
			file.imports = append(file.imports, strings.Trim(each.Path.Value, `"`))
		}
		files = append(files, file)
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatal("can't read the module's files: ", err)
	}
	return files
}

func TestImportsPointToLowerLayers(t *testing.T) {
	for _, file := range sourceFiles(t) {
		own := layerOf(file.folder)
		if own < 0 {
			t.Errorf("%s is in no layer", file.name)
		}
		for _, each := range file.imports {
			if strings.Contains(each, "/Clients/go/") && layerOf(path.Base(each)) >= own {
				t.Errorf("%s imports %s", file.name, each)
			}
		}
	}
}

func TestTheCoresHaveNoClockGoroutineLockOrRandomness(t *testing.T) {
	impure := regexp.MustCompile(`time\.(Now|Since|Until|After|Sleep|New\w+|Tick)\b|\bchan\b|\tgo |\.Run\.|NewUUID`)
	const common = `cmp|fmt|slices|strings|time|encoding/json|.*/(jsontext|wire)`
	allowed := map[string]string{
		"output": common,
		"pace":   `slices|time`,
		"replay": common + `|crypto/sha256|encoding/hex|maps|math|strconv|unicode|unicode/utf8|.*/shell`,
		// The context is only for the error of a time limit.
		"worker": common + `|context|errors|log/slog|.*/(pace|replay)`,
	}
	for _, file := range sourceFiles(t) {
		if allowed[file.folder] == "" {
			continue
		}
		if found := impure.Find(file.text); found != nil {
			t.Errorf("%s has %q", file.name, found)
		}
		for _, each := range file.imports {
			if !regexp.MustCompile("^(" + allowed[file.folder] + ")$").MatchString(each) {
				t.Errorf("%s imports %s", file.name, each)
			}
		}
	}
}

// goroutineID is the exception, and serves only jobs with unrecorded errors, and values outside steps.
func TestNothingElseTellsGoroutinesApart(t *testing.T) {
	for _, file := range sourceFiles(t) {
		found := regexp.MustCompile(`runtime\.(Stack|Caller)`).FindAll(file.text, -1)
		if len(found) > 1 || (len(found) == 1 && file.name != "jobboard/scope.go") {
			t.Errorf("%s reads a stack", file.name)
		}
	}
}
