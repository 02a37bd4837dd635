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
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/recent"
)

// matchesLogin reports whether a client's user name and password match the configured ones.
func matchesLogin(user, password, username, configured string) bool {
	return constantTimeEqual(user, username) && matchesPassword(password, configured)
}

// matchesPassword reports whether the given password matches the configured one, which is either plain text or
// "{SHA}" followed by a hexadecimal SHA-1 digest.
func matchesPassword(given, configured string) bool {
	if digest, ok := strings.CutPrefix(configured, "{SHA}"); ok {
		sum := sha1.Sum([]byte(given))
		return constantTimeEqual(hex.EncodeToString(sum[:]), strings.ToLower(digest))
	}
	return constantTimeEqual(given, configured)
}

// constantTimeEqual reports whether a and b are equal. Its timing does not reveal where they differ.
func constantTimeEqual(a, b string) bool {
	x := sha256.Sum256([]byte(a))
	y := sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(x[:], y[:]) == 1
}

// dummyHash is a bcrypt hash that is compared for unknown users, so that timing does not reveal which names
// exist.
const dummyHash = "$2b$10$kQ9vTzLr3nW8yXc5Jd2Mhe9WigQYUhmwtEOdi4DYjfKjahadgckDW"

// A passwordChecker verifies passwords against bcrypt hashes. Because bcrypt is slow by design, the checker
// runs one comparison at a time and caches correct passwords.
type passwordChecker struct {
	// mu is held during each bcrypt comparison.
	mu sync.Mutex
	// verified maps a bcrypt hash to the salted SHA-256 digest of the password that matched it.
	verified recent.Map[string, [sha256.Size]byte]
	salt     [32]byte
}

func newPasswordChecker() *passwordChecker {
	h := &passwordChecker{}
	_, _ = rand.Read(h.salt[:]) // rand.Read never fails.
	return h
}

// matches reports whether the given password matches the configured one, which may be plain text, SHA-1 or
// bcrypt.
func (h *passwordChecker) matches(given, configured string) bool {
	if !config.IsBcrypt(configured) {
		return matchesPassword(given, configured)
	}
	sum := sha256.Sum256(append(h.salt[:], given...))
	if right, ok := h.verified.Load(configured); ok {
		if subtle.ConstantTimeCompare(right[:], sum[:]) == 1 {
			return true
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if bcrypt.CompareHashAndPassword([]byte(configured), []byte(given)) != nil {
		return false
	}
	h.verified.Store(configured, sum)
	return true
}

const (
	// After maxFailures wrong passwords within lockWindow, a user name is locked out for that client address.
	// The lockout also lasts for lockWindow.
	maxFailures = 10
	lockWindow  = time.Minute
	// maxTrackedKeys limits how many pairs of user name and address are tracked. The oldest pair is evicted
	// first.
	maxTrackedKeys = 10_000
)

// A lockoutTable counts failed logins to slow down password guessing. The zero value is ready to use.
type lockoutTable struct {
	mu     sync.Mutex
	counts map[lockoutKey]*failureCount
	order  []lockoutKey
}

type lockoutKey struct{ user, address string }

// maxKeyNameLength truncates the user name in a lockoutKey, in bytes. Real names are shorter, and the limit
// keeps clients from filling the table's memory with long names.
const maxKeyNameLength = 128

func lockoutKeyOf(client caller.Caller) lockoutKey {
	return lockoutKey{
		user:    strings.Clone(client.User[:min(len(client.User), maxKeyNameLength)]),
		address: client.Address,
	}
}

type failureCount struct {
	// times is a ring buffer with the times of the latest failed logins.
	times [maxFailures]time.Time
	// next is the index of the oldest entry in times, which is overwritten next.
	next        int
	lockedUntil time.Time
}

// remainingLockout returns how long the user name stays locked out for the address, or 0 if it is not locked
// out.
func (l *lockoutTable) remainingLockout(a lockoutKey, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.counts[a]; c != nil && now.Before(c.lockedUntil) {
		return c.lockedUntil.Sub(now)
	}
	return 0
}

// recordAttempt records the outcome of a password check. causedLockout reports whether this failure started a
// lockout. wait is the remaining time of a lockout that other attempts have already started.
func (l *lockoutTable) recordAttempt(a lockoutKey, right bool, now time.Time) (causedLockout bool, wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.counts[a]
	switch {
	case c != nil && now.Before(c.lockedUntil):
		return false, c.lockedUntil.Sub(now)
	case right:
		return false, 0
	case c == nil:
		if l.counts == nil {
			l.counts = map[lockoutKey]*failureCount{}
		}
		if len(l.order) >= maxTrackedKeys {
			delete(l.counts, l.order[0])
			l.order = l.order[1:]
		}
		c = &failureCount{}
		l.counts[a] = c
		l.order = append(l.order, a)
	}
	c.times[c.next] = now
	c.next = (c.next + 1) % maxFailures
	if oldest := c.times[c.next]; oldest.IsZero() || now.Sub(oldest) >= lockWindow {
		return false, 0
	}
	*c = failureCount{lockedUntil: now.Add(lockWindow)}
	return true, 0
}
