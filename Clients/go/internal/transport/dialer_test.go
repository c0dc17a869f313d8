package transport

import (
	"bytes"
	"context"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

// resolver answers every question for IPv4 addresses after a delay, with 127.0.0.N for each N of hosts.
func resolver(delay time.Duration, hosts ...byte) *net.Resolver {
	serve := func(connection net.Conn) {
		defer connection.Close()
		buffer := make([]byte, 512)
		if _, err := connection.Read(buffer); err != nil {
			return
		}
		// The size and the header come before the question, which ends with its type and class.
		end := 14 + bytes.IndexByte(buffer[14:], 0) + 5
		answer := buffer[:end]
		copy(answer[4:], []byte{0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0})
		for i := 0; i < len(hosts) && buffer[end-3] == 1; i++ {
			answer[9]++
			answer = append(answer, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, hosts[i])
		}
		answer[1] = byte(len(answer) - 2)
		time.Sleep(delay)
		connection.Write(answer)
	}
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go serve(server)
		return client, nil
	}}
}

func TestAHostsOtherAddressIsTriedWhileItsFirstNodeIsFrozen(t *testing.T) {
	for _, title := range []string{"http", "https", "http after a move that slow look-ups show"} {
		t.Run(title, func(t *testing.T) {
			scheme, _, hasMoved := strings.Cut(title, " ")
			t.Parallel()
			live := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(http.StatusNoContent)
			}))
			defer live.Close()
			// The system accepts connections for a frozen process.
			frozen := live.Listener
			defer frozen.Close()
			_, port, _ := net.SplitHostPort(frozen.Addr().String())
			second, err := net.Listen("tcp", "127.0.0.2:"+port)
			if err != nil {
				t.Skip("there is no second loopback address: ", err)
			}
			live.Listener = second
			credentials := &Credentials{}
			if scheme == "https" {
				live.StartTLS()
				credentials.authorities.content = x509.NewCertPool()
				credentials.authorities.content.AddCert(live.Certificate())
			} else {
				live.Start()
			}
			// The test server's certificate is for this name. Only our resolver is asked about it.
			address := scheme + "://example.com:" + port
			c := New(Settings{URLs: []string{address}, Timeout: time.Minute, Log: expect.Quiet}, credentials)
			defer c.Close()
			c.dialer.Resolver = resolver(0, 1, 2)
			if hasMoved {
				c.dialer.Resolver = resolver(400*time.Millisecond, 2)
				c.dialer.known.Store("example.com:"+port, frozen.Addr().String())
			}
			expect.Equal(t, c.Call(context.Background(), &Request{Method: http.MethodGet, Path: "/"}), nil)
		})
	}
}
