package jobboard

import (
	"cmp"
	"context"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/transport"
)

// Config says how to reach a cluster. Its zero value uses the environment, or else a node on this machine.
type Config struct {
	// URLs are the nodes' HTTP addresses, such as "node1:7301" or "https://jobs.example.com". An item may have several,
	// with commas between them. Default: JOBBOARD_URL, or "127.0.0.1:7301".
	URLs []string
	// Board is where the client posts and reads. Default: JOBBOARD_BOARD, or "default".
	Board string
	// Timeout is how long a call tries the nodes, apart from waiting for jobs or events. Default: 10 s.
	Timeout time.Duration
	// CAFile has the authorities to trust instead of the system's. It is read again when it changes.
	// Default: JOBBOARD_TLS_CA.
	CAFile string
	// TokenFile has the token, and is read again when it changes. Default: JOBBOARD_TOKEN_FILE, unless Token is set.
	TokenFile string
	// Token is the token itself. With a token or a CA file, the client speaks only HTTPS.
	Token string
	// IgnoreEnvironment turns off the defaults that come from JOBBOARD_ variables.
	IgnoreEnvironment bool
	// Traceparent returns the W3C trace context for a post. If it is nil or returns "", a post from a handler continues the
	// trace of the handler's job.
	Traceparent func(ctx context.Context) string
	// Logger is also used by the client's workers. Default: [slog.Default].
	Logger *slog.Logger
}

func (c Config) variable(name string) string {
	if c.IgnoreEnvironment {
		return ""
	}
	return os.Getenv(name)
}

const usualGrace = 30 * time.Second

// defaultGrace is the [WorkerConfig.Grace] of the client's workers that set none.
func (c Config) defaultGrace() time.Duration {
	grace, err := ParseDuration(c.variable("JOBBOARD_WORK_DRAIN"))
	if err != nil {
		return usualGrace
	}
	return cmp.Or(grace, -1)
}

func (c Config) withDefaults() Config {
	if len(c.URLs) == 0 {
		c.URLs = []string{cmp.Or(strings.TrimSpace(c.variable("JOBBOARD_URL")), "127.0.0.1")}
	}
	if c.Token == "" {
		c.TokenFile = cmp.Or(c.TokenFile, c.variable("JOBBOARD_TOKEN_FILE"))
	}
	c.CAFile = cmp.Or(c.CAFile, c.variable("JOBBOARD_TLS_CA"))
	c.Board = cmp.Or(c.Board, c.variable("JOBBOARD_BOARD"), "default")
	c.Timeout = cmp.Or(c.Timeout, 10*time.Second)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	return c
}

func (c Config) nodeURLs() ([]string, error) {
	scheme := "http"
	if c.Token != "" || c.TokenFile != "" || c.CAFile != "" {
		scheme = "https"
	}
	var urls []string
	for _, text := range strings.Split(strings.Join(c.URLs, ","), ",") {
		text = strings.TrimSpace(text)
		if text == "" {
			continue
		}
		address, err := nodeURL(text, scheme)
		if err != nil {
			return nil, err
		}
		if scheme == "https" && !strings.HasPrefix(address, "https://") {
			return nil, invalid("with a token or a CA file, the URL must start with https://, unlike %s", address)
		}
		if !slices.Contains(urls, address) {
			urls = append(urls, address)
		}
	}
	if len(urls) == 0 {
		return nil, invalid("at least one node's URL is required")
	}
	return urls, nil
}

func nodeURL(text, scheme string) (string, error) {
	if strings.Contains(text, "@") || transport.IssuedToken.MatchString(text) {
		return "", invalid("a node's URL must not contain a user name, a password or a token")
	}
	full := text
	isBare := !strings.Contains(text, "://")
	if isBare {
		full = scheme + "://" + text
	}
	parts, err := url.Parse(full)
	isUnfit := func(r rune) bool { return r <= ' ' || r > '~' || r == '?' || r == '#' }
	if err != nil || strings.ContainsFunc(text, isUnfit) || !isAddress(parts) {
		return "", invalid("%q is not a node's URL; write it like %s://host:7301", text, scheme)
	}
	if isBare && parts.Port() == "" {
		parts.Host = strings.TrimSuffix(parts.Host, ":") + ":7301"
	}
	return parts.Scheme + "://" + parts.Host + strings.TrimRight(parts.EscapedPath(), "/"), nil
}

// isAddress also refuses a port without a host, and a mistyped scheme that has become the host.
func isAddress(parts *url.URL) bool {
	port, err := strconv.ParseUint(cmp.Or(parts.Port(), "1"), 10, 16)
	hasHost := strings.Trim(parts.Hostname(), "0123456789") != "" && !strings.HasPrefix(parts.Path, "//")
	return hasHost && err == nil && port > 0 && (parts.Scheme == "http" || parts.Scheme == "https")
}

func checkBoard(name string) error {
	isUnfit := func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '.' || r == '_' || r == '-')
	}
	if name == "" || len(name) > 128 || strings.ContainsFunc(name, isUnfit) {
		return invalid("a board's name must have 1 to 128 ASCII letters, digits, '.', '_' and '-'; got %q", name)
	}
	return nil
}
