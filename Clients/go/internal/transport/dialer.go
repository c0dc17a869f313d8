package transport

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"time"
)

// lookupTime is how long a connection by name may take before the address that the name last had is tried too.
const lookupTime = 150 * time.Millisecond

// dialer opens connections, also while the look-up of a name hangs or fails.
type dialer struct {
	net.Dialer
	credentials *Credentials
	// known has the IP address and port of the last connection to each host and port.
	known sync.Map
}

func (d *dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	known, isKnown := d.known.Load(address)
	if !isKnown || known == address {
		return d.dialByName(ctx, network, address)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	delay, endDelay := context.WithCancel(ctx)
	fallback := make(chan net.Conn, 1)
	go func() {
		Sleep(delay, lookupTime)
		connection, err := d.DialContext(ctx, network, known.(string))
		if err == nil {
			cancel()
		}
		fallback <- connection
	}()
	connection, err := d.dialByName(ctx, network, address)
	if problem, _ := err.(*net.OpError); problem == nil || problem.Addr != nil {
		// The name has led somewhere, and its old address may be another machine's by now.
		cancel()
	}
	endDelay()
	if other := <-fallback; other != nil {
		if err != nil {
			return other, nil
		}
		other.Close()
	}
	return connection, err
}

func (d *dialer) dialByName(ctx context.Context, network, address string) (net.Conn, error) {
	connection, err := d.DialContext(ctx, network, address)
	if err == nil {
		d.known.Store(address, connection.RemoteAddr().String())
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
	host, _, _ := net.SplitHostPort(address)
	secure := tls.Client(plain, &tls.Config{RootCAs: d.credentials.authorities.get(), ServerName: host})
	if err := secure.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, err
	}
	return secure, nil
}
