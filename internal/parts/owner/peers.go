package owner

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/node/gossip"
)

// messagesPath takes a list of messages. They are signed like all requests between nodes.
const messagesPath = "/cluster/leases"

func (p *Part) receive(w http.ResponseWriter, r *http.Request) {
	var messages []lease.Message
	from := p.base.Cluster.View().Instance(gossip.PeerOf(r.Context()))
	if err := json.NewDecoder(r.Body).Decode(&messages); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if from == nil || from.Rival != "" || slices.ContainsFunc(messages, func(m lease.Message) bool { return m.From != from.Nick }) {
		http.Error(w, "the sender is not known under this nick", http.StatusConflict)
		return
	}
	p.wake()
	select {
	case p.inbox <- messages:
	default: // raft sends again
	}
	w.WriteHeader(http.StatusNoContent)
}

// senders has a goroutine for each node, so that one which does not answer holds up no other.
type senders struct {
	*Part
	queues map[string]chan lease.Message
	work   sync.WaitGroup
}

// queued is how many messages may wait for a node. Later ones are dropped.
const queued = 64

func (s *senders) send(messages []lease.Message) {
	for _, m := range messages {
		queue := s.queues[m.To]
		if queue == nil {
			queue = make(chan lease.Message, queued)
			s.queues[m.To] = queue
			s.work.Go(func() { s.serve(m.To, queue) })
		}
		select {
		case queue <- m:
		default:
		}
	}
}

func (s *senders) serve(nick string, queue chan lease.Message) {
	c := s.base.Cluster
	for m := range queue {
		batch := []lease.Message{m}
		for len(queue) > 0 {
			batch = append(batch, <-queue)
		}
		for _, i := range c.View().Instances {
			if i.Nick == nick && i.Rival == "" {
				body, _ := json.Marshal(batch) // it has only texts and numbers
				ctx, cancel := context.WithTimeout(context.Background(), min(s.lease/5, 2*time.Second))
				_ = c.Post(ctx, i.Identifier, messagesPath, body) // raft finds out what was lost
				cancel()
			}
		}
	}
}

func (s *senders) close() {
	for _, queue := range s.queues {
		close(queue)
	}
	done := make(chan struct{})
	go func() {
		s.work.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(resignTime):
	}
}
