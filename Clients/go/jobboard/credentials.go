package jobboard

import (
	"bytes"
	"crypto/x509"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

var (
	issuedToken = regexp.MustCompile(`jbt_[\w-]{16,}`)
	validToken  = regexp.MustCompile(`^[!-~]{1,256}$`)
)

// watchedFile has a file's latest valid content. Without a path, the content never changes.
type watchedFile[T any] struct {
	what, path string
	parse      func(data []byte) (T, error)
	log        *slog.Logger

	mu      sync.Mutex
	content T
	stamp   fs.FileInfo
	problem string
}

func (f *watchedFile[T]) open(path string) (err error) {
	if path == "" {
		return nil
	}
	// Links stay unresolved, since Kubernetes replaces a file by changing a link.
	if f.path, err = filepath.Abs(path); err != nil {
		f.path = path
	}
	stamp, _ := os.Stat(f.path)
	return f.load(stamp)
}

func (f *watchedFile[T]) load(stamp fs.FileInfo) error {
	data, err := readFile(f.path)
	if err != nil {
		if issuedToken.MatchString(f.path) {
			return invalid("expected the path of the %s, not a token", f.what)
		}
		return invalid("can't read the %s: %w", f.what, err)
	}
	content, err := f.parse(data)
	if err != nil {
		return invalid("the %s %s %v", f.what, f.path, err)
	}
	f.content = content
	f.stamp = stamp
	f.problem = ""
	return nil
}

// get reads the file again if it has changed. A pipe is read only once.
func (f *watchedFile[T]) get() T {
	if f.path == "" {
		return f.content
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	now, err := os.Stat(f.path)
	if err != nil || !now.Mode().IsRegular() {
		return f.content
	}
	if old := f.stamp; old == nil || !os.SameFile(old, now) || old.Size() != now.Size() || !old.ModTime().Equal(now.ModTime()) {
		if err := f.load(now); err != nil && err.Error() != f.problem {
			f.problem = err.Error()
			f.log.Warn("still using a file's earlier content", "error", err)
		}
	}
	return f.content
}

func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, 4<<20))
	// Windows tools write UTF-16 or a byte order mark. What counts in these files is ASCII.
	if bytes.HasPrefix(data, []byte{0xff, 0xfe}) || bytes.HasPrefix(data, []byte{0xfe, 0xff}) {
		data = bytes.ReplaceAll(data[2:], []byte{0}, nil)
	}
	return bytes.TrimPrefix(data, []byte("\ufeff")), err
}

func parseToken(data []byte) (string, error) {
	token := strings.TrimSpace(string(data))
	if !validToken.MatchString(token) {
		return "", errors.New("must be one word of at most 256 ASCII characters")
	}
	return token, nil
}

func parseAuthorities(data []byte) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(data) {
		return nil, errors.New("has no valid PEM certificate")
	}
	return pool, nil
}

// credentials are the client's token, and the authorities that it trusts instead of the system's.
type credentials struct {
	token       watchedFile[string]
	authorities watchedFile[*x509.CertPool]
}

func newCredentials(config Config) (*credentials, error) {
	c := &credentials{
		token:       watchedFile[string]{what: "token file", parse: parseToken, log: config.Logger},
		authorities: watchedFile[*x509.CertPool]{what: "CA file", parse: parseAuthorities, log: config.Logger},
	}
	if config.Token != "" {
		if config.TokenFile != "" {
			return nil, invalid("set either Token or TokenFile, not both")
		}
		var err error
		if c.token.content, err = parseToken([]byte(config.Token)); err != nil {
			return nil, invalid("a token %v", err)
		}
	}
	if err := c.token.open(config.TokenFile); err != nil {
		return nil, err
	}
	return c, c.authorities.open(config.CAFile)
}
