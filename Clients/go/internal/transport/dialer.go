package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/pace"
)

// lookupTime is how long a connection by name may take before the address that the name last had is tried too.
const lookupTime = 150 * time.Millisecond

// dialer opens connections, also while the look-up of a name hangs or fails.
type dialer struct {
	net.Dialer
	credentials *Credentials
	// life ends when the client is closed.
	life context.Context
	// known has the IP address and port of the last connection to each host and port.
	known sync.Map
	// silent has the last time at which each IP address and port has owed an answer for too long.
	silent sync.Map
}

func (d *dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	known, isKnown := d.known.Load(address)
	if !isKnown || known == address {
		return d.dialByName(ctx, network, address)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	byName := start(ctx, func() (net.Conn, error) {
		// It outlasts this call, or a look-up that is always too slow would never show that the name has moved.
		return d.dialByName(d.life, network, address)
	})
	dialKnown := func() (net.Conn, error) { return d.DialContext(ctx, network, known.(string)) }
	var fallback <-chan dialed
	for delay := time.After(lookupTime); ; {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-delay:
			fallback = start(ctx, dialKnown)
		case old := <-fallback:
			if old.err == nil {
				return old.connection, nil
			}
		case named := <-byName:
			if problem, _ := named.err.(*net.OpError); problem == nil || problem.Addr != nil {
				// The name has led somewhere, and its old address may be another machine's by now.
				return named.connection, named.err
			}
			if connection, err := dialKnown(); err == nil {
				return connection, nil
			}
			return nil, named.err
		}
	}
}

type dialed struct {
	connection net.Conn
	err        error
}

// start dials in a goroutine, and closes the connection if the context ends before anyone takes it.
func start(ctx context.Context, dial func() (net.Conn, error)) <-chan dialed {
	result := make(chan dialed)
	go func() {
		connection, err := dial()
		select {
		case result <- dialed{connection, err}:
		case <-ctx.Done():
			if err == nil {
				connection.Close()
			}
		}
	}()
	return result
}

func (d *dialer) dialByName(ctx context.Context, network, address string) (net.Conn, error) {
	connection, err := d.dialAvoidingSilent(ctx, network, address)
	if err == nil {
		d.known.Store(address, connection.RemoteAddr().String())
	}
	return connection, err
}

func (d *dialer) noteSilence(connection net.Conn) {
	now := time.Now()
	d.silent.Range(func(address, since any) bool {
		if now.Sub(since.(time.Time)) > cooldown {
			d.silent.CompareAndDelete(address, since)
		}
		return true
	})
	d.silent.Store(connection.RemoteAddr().String(), now)
}

// dialAvoidingSilent prefers a name's other addresses. The system accepts connections for a frozen node, so dialing alone
// would always end there. If no other address is left, it takes the one that has been silent the longest ago.
func (d *dialer) dialAvoidingSilent(ctx context.Context, network, address string) (net.Conn, error) {
	// The addresses of the two IP versions are tried side by side.
	var mu sync.Mutex
	skipped := map[string]time.Time{}
	avoiding := d.Dialer
	avoiding.Control = func(_, resolved string, _ syscall.RawConn) error {
		since, isSilent := d.silent.Load(resolved)
		if !isSilent || time.Since(since.(time.Time)) > cooldown {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		skipped[resolved] = since.(time.Time)
		return errors.New("the address is silent")
	}
	connection, err := avoiding.DialContext(ctx, network, address)
	mu.Lock()
	rest := slices.SortedFunc(maps.Keys(skipped), func(a, b string) int { return skipped[a].Compare(skipped[b]) })
	mu.Unlock()
	for i := 0; err != nil && i < len(rest); i++ {
		connection, err = d.DialContext(ctx, network, rest[i])
	}
	return connection, err
}

func (d *dialer) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	plain, err := d.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	// No attempt knows of the connection before the handshake has ended.
	defer time.AfterFunc(pace.ShortestSilence, func() { d.noteSilence(plain) }).Stop()
	host, _, _ := net.SplitHostPort(address)
	secure := tls.Client(plain, &tls.Config{RootCAs: d.credentials.authorities.get(), ServerName: host})
	if err := secure.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, err
	}
	return secure, nil
}
