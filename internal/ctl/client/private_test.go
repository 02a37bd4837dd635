package client

import "testing"

func TestIsPrivate(t *testing.T) {
	for url, want := range map[string]bool{
		"unix:///run/sock": true, "https://n1.test": true, "http://localhost:9001": true, "http://[::1]:9001": true,
		"http://n1.test:9001": false, "http://192.0.2.1": false, "http://localhost@n1.test": false,
		"http://127.0.0.1.test": false,
	} {
		if got := (Endpoint{URL: url}).IsPrivate(); got != want {
			t.Errorf("IsPrivate(%s) = %v, want %v", url, got, want)
		}
	}
}
