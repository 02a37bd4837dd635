package balena

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestAddress(t *testing.T) {
	for address, r := range map[string]config.Rest{
		"http://127.0.0.1:48484":     {Server: config.InetServer{Port: 48484}},
		"http://127.0.0.1:48484/api": {Server: config.InetServer{Host: "0.0.0.0", Port: 48484}, Prefix: "/api"},
		"http://[::1]:48484":         {Server: config.InetServer{Host: "::", Port: 48484}},
		"https://10.0.0.1:48484/a/b": {
			Server: config.InetServer{Host: "10.0.0.1", Port: 48484, CertFile: "cert.pem"},
			Prefix: "/a/b",
		},
		"http://device.example.com:80": {Server: config.InetServer{Host: "device.example.com", Port: 80}},
	} {
		want(t, "address", localURL(r), address)
	}
}
