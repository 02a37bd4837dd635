package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// apiURLs holds the addresses of the APIs that have their own ports.
type apiURLs struct{ gateway, device, agent string }

// apiAddress extracts the addresses from apis.conf, which has them in the order of the fields of apiURLs.
var apiAddress = regexp.MustCompile(`(?m)^port=(\S+)$`)

// configureAPIs copies etc/apis.conf to the folder run, where node2 reads it. Other programs often use the same ports,
// above all 5000, so the copy has a free port in place of each busy one.
func configureAPIs(dir string) (apiURLs, error) {
	const name = "apis.conf"
	data, err := os.ReadFile(filepath.Join(dir, "etc", name))
	if err != nil {
		return apiURLs{}, err
	}
	text := string(data)
	var urls []string
	for _, match := range apiAddress.FindAllStringSubmatch(text, -1) {
		usual := match[1]
		listener, err := net.Listen("tcp", usual)
		if err != nil {
			listener, err = net.Listen("tcp", "127.0.0.1:0")
		}
		if err != nil {
			return apiURLs{}, fmt.Errorf("find a port in place of %s: %w", usual, err)
		}
		defer listener.Close() // The port stays taken until all are chosen, so that they differ.
		address := listener.Addr().String()
		text = strings.Replace(text, usual+"\n", address+"\n", 1)
		urls = append(urls, "http://"+address)
	}
	if len(urls) != 3 {
		return apiURLs{}, fmt.Errorf("%s must have three ports, but has %d", name, len(urls))
	}
	// A purge needs the data directory of my_movies.
	if err := os.MkdirAll(filepath.Join(dir, "run", "movies"), 0o755); err != nil {
		return apiURLs{}, err
	}
	apis := apiURLs{gateway: urls[0], device: urls[1], agent: urls[2]}
	return apis, os.WriteFile(filepath.Join(dir, "run", name), []byte(text), 0o644)
}
