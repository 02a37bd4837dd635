package auth

import (
	"crypto/rand"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/caller"
)

// fits compares what was given with a user that is configured.
func fits(user, password, username, configured string) bool {
	return equal(user, username) && passwordFits(password, configured)
}

// passwordFits compares with a password that is written as it is, or as {SHA} and its SHA-1 in hexadecimal.
func passwordFits(given, configured string) bool {
	if digest, ok := strings.CutPrefix(configured, "{SHA}"); ok {
		sum := sha1.Sum([]byte(given))
		return equal(hex.EncodeToString(sum[:]), strings.ToLower(digest))
	}
	return equal(given, configured)
}

// equal takes as long for any two texts.
func equal(a, b string) bool {
	x := sha256.Sum256([]byte(a))
	y := sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(x[:], y[:]) == 1
}

// nobodys is the hash of a password that nobody has. It is compared with for names that there are not, which must not be told by the time that it takes.
const nobodys = "$2b$10$kQ9vTzLr3nW8yXc5Jd2Mhe9WigQYUhmwtEOdi4DYjfKjahadgckDW"

// hashing compares with hashes of bcrypt, which are slow by design: one at a time, and a right password only once.
type hashing struct {
	mu     sync.Mutex // of one comparison
	known  sync.Map   // sum of a right password, by its hash
	secret [32]byte
}

func newHashing() *hashing {
	h := &hashing{}
	_, _ = rand.Read(h.secret[:]) // which never fails
	return h
}

// fits compares a password with one as it is configured.
func (h *hashing) fits(given, configured string) bool {
	if !config.IsBcrypt(configured) {
		return passwordFits(given, configured)
	}
	sum := sha256.Sum256(append(h.secret[:], given...))
	if known, ok := h.known.Load(configured); ok {
		right := known.([32]byte)
		if subtle.ConstantTimeCompare(right[:], sum[:]) == 1 {
			return true
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if bcrypt.CompareHashAndPassword([]byte(configured), []byte(given)) != nil {
		return false
	}
	h.known.Store(configured, sum)
	return true
}

const (
	// maxWrong wrong passwords within lockWindow lock a name for who comes from that address, for as long.
	maxWrong   = 10
	lockWindow = time.Minute
	// maxWatched is how many pairs of a name and an address are watched at a time. The oldest are forgotten.
	maxWatched = 10_000
)

// locks count wrong passwords. The zero value is ready.
type locks struct {
	mu     sync.Mutex
	counts map[attempt]*count
	order  []attempt
}

type attempt struct{ user, address string }

// maxAttempt is how much of a name counts, in bytes: nobody has a longer one, and it is kept for a while.
const maxAttempt = 128

func attemptOf(who caller.Caller) attempt {
	return attempt{user: strings.Clone(who.User[:min(len(who.User), maxAttempt)]), address: who.Address}
}

type count struct {
	wrong  [maxWrong]time.Time // when the newest were given, in turns
	next   int                 // in wrong: the oldest one
	locked time.Time           // until then
}

// locked returns for how long a name is still locked, 0 if it is not.
func (l *locks) locked(a attempt, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.counts[a]; c != nil && now.Before(c.locked) {
		return c.locked.Sub(now)
	}
	return 0
}

// tried counts a password that was compared, if it was wrong. last tells that the name is locked by it, wait for how long it is so by others.
func (l *locks) tried(a attempt, right bool, now time.Time) (last bool, wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.counts[a]
	switch {
	case c != nil && now.Before(c.locked):
		return false, c.locked.Sub(now)
	case right:
		return false, 0
	case c == nil:
		if l.counts == nil {
			l.counts = map[attempt]*count{}
		}
		if len(l.order) >= maxWatched {
			delete(l.counts, l.order[0])
			l.order = l.order[1:]
		}
		c = &count{}
		l.counts[a] = c
		l.order = append(l.order, a)
	}
	c.wrong[c.next] = now
	c.next = (c.next + 1) % maxWrong
	if oldest := c.wrong[c.next]; oldest.IsZero() || now.Sub(oldest) >= lockWindow {
		return false, 0
	}
	*c = count{locked: now.Add(lockWindow)}
	return true, 0
}
