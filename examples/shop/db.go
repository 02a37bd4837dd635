package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"
)

// workTimeout is how long a worker may take for an order. Then another worker gets the order, because the first
// may have been lost with its host.
const workTimeout = 3 * time.Second

// totals is the content of the database.
type totals struct {
	Loaded int            `json:"loaded"`
	Done   int            `json:"done"`
	Open   []int          `json:"open"` // Open has the numbers of the orders that are not done.
	By     map[string]int `json:"by"`   // By counts the completed orders of each worker.
}

// store serves the totals over HTTP. It saves them to a file, so that the database keeps its orders when it is
// restarted on the same host.
type store struct {
	file    string
	mu      sync.Mutex
	t       totals
	takenAt map[int]time.Time // takenAt says when each open order was last handed to a worker.
}

// openStore reads the orders from file, which need not exist.
func openStore(file string) (*store, error) {
	s := &store{file: file, t: totals{By: map[string]int{}}, takenAt: map[int]time.Time{}}
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, &s.t); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return s, nil
}

func runDB(ctx context.Context, args []string) error {
	var addr, file string
	var orderEvery time.Duration
	parseFlags("db", args, func(f *flag.FlagSet) {
		f.StringVar(&addr, "addr", "127.0.0.1:61010", "address to listen on")
		f.StringVar(&file, "file", "shop.json", "file to keep the orders in")
		f.DurationVar(&orderEvery, "order-every", 0, "interval at which simulated customers order; 0 for never")
	})
	s, err := openStore(file)
	if err != nil {
		return err
	}
	fmt.Printf("%d orders, %d done\n", s.t.Loaded, s.t.Done)
	mux := http.NewServeMux()
	mux.HandleFunc("POST /load", s.load)
	mux.HandleFunc("POST /take", s.take)
	mux.HandleFunc("POST /done", s.done)
	mux.HandleFunc("GET /", s.show)
	if orderEvery > 0 {
		go keepOrdering(ctx, database{addr: addr}, orderEvery)
	}
	return serve(ctx, addr, mux)
}

func (s *store) load(w http.ResponseWriter, _ *http.Request) {
	s.update(w, func() {
		s.t.Loaded++
		s.t.Open = append(s.t.Open, s.t.Loaded)
	})
}

// take responds with the number of the oldest open order that no worker is processing.
func (s *store) take(w http.ResponseWriter, _ *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, order := range s.t.Open {
		if at, isTaken := s.takenAt[order]; !isTaken || time.Since(at) >= workTimeout {
			s.takenAt[order] = time.Now()
			fmt.Fprintln(w, order)
			return
		}
	}
	w.WriteHeader(http.StatusNoContent)
}

// done completes an order. If two workers received the same order, only the first result counts.
func (s *store) done(w http.ResponseWriter, r *http.Request) {
	order, err := strconv.Atoi(r.FormValue("order"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.update(w, func() {
		if i := slices.Index(s.t.Open, order); i >= 0 {
			s.t.Open = slices.Delete(s.t.Open, i, i+1)
			delete(s.takenAt, order)
			s.t.Done++
			s.t.By[r.FormValue("worker")]++
		}
	})
}

// update calls f under the lock, and saves the totals before the request is confirmed.
func (s *store) update(w http.ResponseWriter, f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	data, err := json.Marshal(s.t)
	if err == nil {
		err = os.WriteFile(s.file+".new", data, 0o600)
	}
	if err == nil {
		err = os.Rename(s.file+".new", s.file)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func (s *store) show(w http.ResponseWriter, _ *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	json.NewEncoder(w).Encode(s.t)
}

// serve runs a web server until ctx is canceled.
func serve(ctx context.Context, addr string, h http.Handler) error {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: h, ReadHeaderTimeout: 5 * time.Second}
	context.AfterFunc(ctx, func() { server.Close() })
	fmt.Println("listening on", addr)
	if err := server.Serve(ln); err != http.ErrServerClosed {
		return err
	}
	return nil
}
