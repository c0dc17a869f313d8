package transport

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

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

var (
	IssuedToken = regexp.MustCompile(`jbt_[\w-]{16,}`)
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
		if IssuedToken.MatchString(f.path) {
			return wire.NewError(wire.InvalidArgument, "expected the path of the %s, not a token", f.what).Public()
		}
		return wire.NewError(wire.InvalidArgument, "can't read the %s: %w", f.what, err).Public()
	}
	content, err := f.parse(data)
	if err != nil {
		return wire.NewError(wire.InvalidArgument, "the %s %s %v", f.what, f.path, err).Public()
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

// Credentials are the client's token, and the authorities that it trusts instead of the system's.
type Credentials struct {
	token       watchedFile[string]
	authorities watchedFile[*x509.CertPool]
}

// NewCredentials reads the files. Any of the three may be empty.
func NewCredentials(token, tokenFile, caFile string, log *slog.Logger) (*Credentials, error) {
	c := &Credentials{
		token:       watchedFile[string]{what: "token file", parse: parseToken, log: log},
		authorities: watchedFile[*x509.CertPool]{what: "CA file", parse: parseAuthorities, log: log},
	}
	if token != "" {
		if tokenFile != "" {
			return nil, wire.NewError(wire.InvalidArgument, "set either Token or TokenFile, not both").Public()
		}
		var err error
		if c.token.content, err = parseToken([]byte(token)); err != nil {
			return nil, wire.NewError(wire.InvalidArgument, "a token %v", err).Public()
		}
	}
	if err := c.token.open(tokenFile); err != nil {
		return nil, err
	}
	return c, c.authorities.open(caFile)
}
