package transport

import (
	"bytes"
	"context"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

// twoAddresses answers every question for IPv4 addresses with 127.0.0.1 and 127.0.0.2.
func twoAddresses() *net.Resolver {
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
		for last := byte(1); last <= 2 && buffer[end-3] == 1; last++ {
			answer[9]++
			answer = append(answer, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, last)
		}
		answer[1] = byte(len(answer) - 2)
		connection.Write(answer)
	}
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go serve(server)
		return client, nil
	}}
}

func TestAHostsOtherAddressIsTriedWhileItsFirstNodeIsFrozen(t *testing.T) {
	for _, scheme := range []string{"http", "https"} {
		t.Run(scheme, func(t *testing.T) {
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
			// The test server's certificate is for this name. Only twoAddresses is asked about it.
			address := scheme + "://example.com:" + port
			c := New(Settings{URLs: []string{address}, Timeout: time.Minute, Log: expect.Quiet}, credentials)
			defer c.Close()
			c.dialer.Resolver = twoAddresses()
			expect.Equal(t, c.Call(context.Background(), &Request{Method: http.MethodGet, Path: "/"}), nil)
		})
	}
}
