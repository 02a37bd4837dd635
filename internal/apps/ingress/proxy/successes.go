package proxy

import (
	"hash/maphash"
	"net/http"
)

// rememberedSuccesses is the number of different requests after which a successSet may forget a request.
const rememberedSuccesses = 2048

// A successSet remembers the methods, hosts and paths of a program's requests that have succeeded. It keeps their
// hashes in two generations, so that visitors cannot make it grow. A nil set remembers nothing.
type successSet struct {
	seed              maphash.Seed
	current, previous map[uint64]bool
}

func newSuccessSet() *successSet {
	return &successSet{seed: maphash.MakeSeed(), current: map[uint64]bool{}}
}

func (s *successSet) hash(r *http.Request) uint64 {
	return maphash.Comparable(s.seed, [3]string{r.Method, r.Host, r.URL.Path})
}

func (s *successSet) add(r *http.Request) {
	if s == nil {
		return
	}
	if len(s.current) == rememberedSuccesses {
		s.previous, s.current = s.current, map[uint64]bool{}
	}
	s.current[s.hash(r)] = true
}

func (s *successSet) has(r *http.Request) bool {
	return s != nil && (s.current[s.hash(r)] || s.previous[s.hash(r)])
}
