package jobboard_test

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

const (
	token = "jbt_0123456789abcdefghij"
	anyID = "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
)

func secureServer(t *testing.T, handler http.HandlerFunc) (url, caFile string) {
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	caFile = filepath.Join(t.TempDir(), "ca.pem")
	is(t, os.WriteFile(caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600), nil)
	return server.URL, caFile
}

func TestARedirectIsNotFollowed(t *testing.T) {
	t.Parallel()
	var followed atomic.Bool
	url, caFile := secureServer(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/elsewhere" {
			followed.Store(true)
		} else if r.Header.Get("Authorization") == "Bearer "+token {
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		}
	})
	ctx, client := setUp(t, func(c *jobboard.Config) {
		c.URLs = []string{url}
		c.CAFile = caFile
		c.Token = token
	})
	_, err := echo.Post(ctx, client, nil)
	is(t, err, jobboard.ErrBadAnswer)
	contains(t, err.Error(), "307")
	equal(t, followed.Load() || strings.Contains(err.Error(), token), false)
}

// The standard library reads the variables only once, so the client runs in a process of its own.
func TestProxiesFromTheEnvironmentAreIgnored(t *testing.T) {
	t.Parallel()
	if url := os.Getenv("URL_BESIDE_PROXY"); url != "" {
		proxy, _ := http.ProxyFromEnvironment(must(http.NewRequest(http.MethodGet, url, nil)))
		equal(t, proxy != nil, true)
		client := must(jobboard.NewClient(jobboard.Config{URLs: []string{url}, Timeout: timeout}))
		defer client.Close()
		equal(t, must(client.Job(context.Background(), anyID)).Name, "direct")
		return
	}
	serve := func(name string) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"name": %q}`, name)
		}))
		t.Cleanup(server.Close)
		return server.URL
	}
	// Go exempts "localhost" from proxies only in this spelling.
	proxy := serve("proxied")
	direct := strings.Replace(serve("direct"), "127.0.0.1", "LOCALHOST", 1)
	command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	command.Env = []string{"HTTP_PROXY=" + proxy, "HTTPS_PROXY=" + proxy, "URL_BESIDE_PROXY=" + direct}
	if output, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
}

func TestTheTokenFileIsReadAgainUnlessItIsInvalid(t *testing.T) {
	t.Parallel()
	url, caFile := secureServer(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"name": %q}`, r.Header.Get("Authorization"))
	})
	file := filepath.Join(t.TempDir(), "token")
	is(t, os.WriteFile(file, []byte("\xff\xfea\x00\r\x00\n\x00"), 0o600), nil)
	ctx, client := setUp(t, func(c *jobboard.Config) {
		c.URLs = []string{url}
		c.CAFile = caFile
		c.TokenFile = file
	})
	equal(t, must(client.Job(ctx, anyID)).Name, "Bearer a")
	for _, content := range []string{"second\n", "two words", ""} {
		is(t, os.WriteFile(file, []byte(content), 0o600), nil)
		equal(t, must(client.Job(ctx, anyID)).Name, "Bearer second")
	}
}

func TestBadConfigurationsAreRefusedWithoutShowingTheToken(t *testing.T) {
	t.Parallel()
	for want, config := range map[string]jobboard.Config{
		"must start with https://": {URLs: []string{nodeURL}, Token: token},
		"not a token":              {TokenFile: token},
		"not both":                 {Token: token, TokenFile: "file"},
		"one word":                 {Token: token + " x"},
		"a password":               {URLs: []string{"https://me:" + token + "@127.0.0.1"}},
		"or a token":               {URLs: []string{"https://127.0.0.1/?token=" + token}},
		"not a node's URL":         {URLs: []string{"ftp://127.0.0.1"}},
		`"7301" is not`:            {URLs: []string{"7301"}},
		`:99999" is not`:           {URLs: []string{"localhost:99999"}},
		`"http//localhost`:         {URLs: []string{"http//localhost:7301"}},
		"only 10ns":                {Timeout: 10},
		"at least one":             {URLs: []string{" , "}},
		"no valid PEM":             {CAFile: "doc.go"},
		"a board's name":           {Board: "a b"},
	} {
		_, err := jobboard.NewClient(config)
		is(t, err, jobboard.ErrInvalidArgument)
		contains(t, err.Error(), want)
		equal(t, strings.Contains(err.Error(), token), false)
	}
}

func TestAWorkerStopsIfItsFirstAnswerIsNotANodes(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		_, _ = w.Write([]byte("<html>"))
	}))
	is(t, workerWith(client, nil).Run(ctx), jobboard.ErrBadAnswer)
}
