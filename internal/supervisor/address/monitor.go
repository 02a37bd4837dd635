package address

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// debounceDelay is how long changes are collected, because a network manager makes several in a row.
	debounceDelay = 250 * time.Millisecond
	// redialPause is the time between two attempts to open the netlink socket.
	redialPause = 5 * time.Second
)

// monitor reports changes of the host's interfaces and addresses. It has a socket and a goroutine only while it has
// subscribers.
type monitor struct {
	log *slog.Logger

	mu          sync.Mutex
	subscribers map[*func()]bool
	stop        context.CancelFunc
	isPending   bool // a notification is scheduled
}

// Watch calls changed shortly after each change of the host's network, until stop is called. The callback must not
// block, and may run once more after stop.
func (k *Manager) Watch(changed func()) (stop func()) {
	m := &k.monitor
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.subscribers) == 0 {
		ctx, cancel := context.WithCancel(context.Background())
		m.subscribers = map[*func()]bool{}
		m.stop = cancel
		go m.run(ctx)
	}
	m.subscribers[&changed] = true
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.subscribers, &changed)
		if len(m.subscribers) == 0 {
			m.stop()
		}
	}
}

func (m *monitor) run(ctx context.Context) {
	for {
		err := m.listen(ctx)
		if ctx.Err() != nil {
			return
		}
		m.log.Error("cannot watch the addresses of programs, trying again", "error", err)
		if !wakeup.Sleep(ctx, redialPause) {
			return
		}
	}
}

// listen ignores the contents of the messages, because the subscribers read the current state. So an overflow of the
// socket's buffer is just another change.
func (m *monitor) listen(ctx context.Context) error {
	const groups = unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, &netlink.Config{Groups: groups})
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	for {
		// The first notification covers changes made before the socket was opened.
		m.scheduleNotification()
		if _, err := conn.Receive(); err != nil && !errors.Is(err, unix.ENOBUFS) {
			return err
		}
	}
}

func (m *monitor) scheduleNotification() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isPending {
		return
	}
	m.isPending = true
	time.AfterFunc(debounceDelay, func() {
		m.mu.Lock()
		m.isPending = false
		subscribers := slices.Collect(maps.Keys(m.subscribers))
		m.mu.Unlock()
		for _, changed := range subscribers {
			(*changed)()
		}
	})
}
