package manual

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestACopyBuildsAfterItsModuleIsRenamed(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles the library again")
	}
	root, _ := filepath.Abs("../../..")
	folder := t.TempDir()
	run := func(script string) string {
		t.Helper()
		command := exec.Command("bash", "-euo", "pipefail", "-c", script, root)
		command.Dir = folder
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return string(output)
	}
	run(`git -C "$0" ls-files -z --cached --others --exclude-standard -- . ':!.build*' |
		tar -C "$0" --null --ignore-failed-read -T - -c | tar -x; git init -q`)
	run(`for bad in "" https://host.example/a host.example "host.example/a|b"; do
		if Scripts/rename-go-module "$bad"; then exit 1; fi
	done`)

	run("Scripts/rename-go-module first.example/ann/queue.git; Scripts/rename-go-module code.example/acme/jobs")
	repository := strings.TrimSuffix(strings.TrimSuffix(module, "/Clients/go"), ".git")
	if left := run("grep -rIF --exclude=rename_test.go -e " + repository + " -e first.example . || true"); left != "" {
		t.Errorf("an old path is left:\n%s", left)
	}
	run(`grep -q 'GOPRIVATE=code.example/acme/jobs$' Docs/Go.md; grep -q '=https://code.example/acme/jobs$' Docs/Go.md`)
	// The tests of the outbox need drivers that are not in the tree.
	run(`for file in $(git grep -l --untracked code.example/acme/jobs/Clients/go -- '*go.mod' ':!Tests/GoTests/outbox'); do
		go vet -C "${file%/go.mod}" ./...
		test -z "$(gofmt -l "${file%/go.mod}")"
	done`)
}
