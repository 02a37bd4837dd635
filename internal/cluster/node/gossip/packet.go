package gossip

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
)

const (
	// packetQueue is how many packets may wait for the connection to a peer. More are dropped.
	packetQueue = 64
	// packetTimeout limits the time to open a connection for packets, including its TLS handshake.
	packetTimeout = 10 * time.Second
)

// senders holds one sender per peer address that packets were sent to recently.
type senders struct {
	*transport
	mu    sync.Mutex
	peers map[string]*sender
}

// sender writes packets to one peer, on a goroutine of its own.
type sender struct {
	addr  string
	queue chan []byte // queue holds packets with their length prefix.
	stop  context.CancelFunc
}

// send queues a packet and never blocks. If the queue is full, the packet is dropped without an error, as with
// UDP.
func (s *senders) send(b []byte, addr string) error {
	if len(b) > maxPacket {
		return fmt.Errorf("packet of %d bytes is longer than %d", len(b), maxPacket)
	}
	frame := append(binary.BigEndian.AppendUint16(make([]byte, 0, 2+len(b)), uint16(len(b))), b...)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return net.ErrClosed
	}
	p := s.peers[addr]
	if p == nil {
		ctx, stop := context.WithCancel(s.ctx)
		p = &sender{addr: addr, queue: make(chan []byte, packetQueue), stop: stop}
		s.peers[addr] = p
		s.wg.Go(func() { s.run(ctx, p) })
	}
	select {
	case p.queue <- frame:
	default:
		s.log.Debug("gossip packet dropped", "to", addr)
	}
	return nil
}

// close stops all senders. No packet is sent afterwards.
func (s *senders) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.transport.stop()
}

// closeConnection closes the packet connection to a peer and discards its queued packets.
func (s *senders) closeConnection(addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.peers[addr]; p != nil {
		p.stop()
		delete(s.peers, addr)
	}
}

// run writes the queued packets until the queue has been idle for packetIdle, the connection fails, or ctx ends.
// The next packet then starts a new sender.
func (s *senders) run(ctx context.Context, p *sender) {
	defer p.stop()
	err := s.write(ctx, p)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.peers[p.addr] == p {
		delete(s.peers, p.addr)
	}
	if err != nil && ctx.Err() == nil {
		s.log.Debug("gossip connection failed", "to", p.addr, "dropped", len(p.queue), "error", err)
	}
}

func (s *senders) write(ctx context.Context, p *sender) error {
	dctx, cancel := context.WithTimeout(ctx, s.scaleTimeout(packetTimeout))
	defer cancel()
	c, err := s.connect(dctx, p.addr, listener.PacketByte)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	// The peer never writes to this connection, so Read returns only when the connection ends. The sender must
	// stop then, because further packets would be lost silently.
	s.wg.Go(func() {
		c.Read(make([]byte, 1))
		p.stop()
	})
	// The idle timer also interrupts a blocked write. A separate deadline for each write would wake an idle
	// node twice per packet.
	idle := time.AfterFunc(s.scaleTimeout(packetIdle), p.stop)
	defer idle.Stop()
	for {
		select {
		case frame := <-p.queue:
			if _, err := c.Write(frame); err != nil {
				return err
			}
			idle.Reset(s.scaleTimeout(packetIdle))
		case <-ctx.Done():
			return nil
		}
	}
}

// frameReader reads packets that are prefixed with their length as a big-endian uint16.
type frameReader struct{ r *bufio.Reader }

func newFrameReader(r io.Reader) frameReader { return frameReader{r: bufio.NewReaderSize(r, 4096)} }

// next returns the next packet in a newly allocated slice.
func (f frameReader) next() ([]byte, error) {
	var head [2]byte
	if _, err := io.ReadFull(f.r, head[:]); err != nil {
		return nil, err
	}
	b := make([]byte, binary.BigEndian.Uint16(head[:]))
	_, err := io.ReadFull(f.r, b)
	return b, err
}
