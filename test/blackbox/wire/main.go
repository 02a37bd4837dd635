package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"

	"golang.org/x/sys/unix"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: wire HOST-DEVICE NETWORK-DEVICE")
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		log.Fatal("wire: ", err)
	}
}

func run(hostDevice, networkDevice string) error {
	host, err := createTap(hostDevice)
	if err != nil {
		return err
	}
	defer host.Close()
	network, err := createTap(networkDevice)
	if err != nil {
		return err
	}
	defer network.Close()

	up, down := &relay{from: host, to: network}, &relay{from: network, to: host}
	ended := make(chan error, 3)
	go func() { ended <- up.run() }()
	go func() { ended <- down.run() }()
	go func() { ended <- applyLinks(up, down) }()
	return <-ended
}

// applyLinks applies and confirms each link on standard input, until the input ends.
func applyLinks(up, down *relay) error {
	input := json.NewDecoder(os.Stdin)
	input.DisallowUnknownFields()
	for {
		var l link
		err := input.Decode(&l)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read link: %w", err)
		}
		sent := up.setChannel(l.Up)
		received := down.setChannel(l.Down)
		fmt.Println(sent + received)
	}
}

// createTap creates a device that exists until the file is closed. Each read or write transfers one frame.
func createTap(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, fmt.Errorf("name device %s: %w", name, err)
	}
	request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
	// Go's poller can watch the descriptor only once it has a device, so os.OpenFile would be too early.
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("create device %s: %w", name, err)
	}
	return os.NewFile(uintptr(fd), name), nil
}
