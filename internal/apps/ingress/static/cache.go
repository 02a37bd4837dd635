package static

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/klauspost/compress/gzip"
	"golang.org/x/sys/unix"
)

const (
	minCompressedSize = 256
	maxCompressedSize = 8 << 20
	// maxAwaitedSize is the size up to which a request waits for the hash of its file.
	maxAwaitedSize = 64 << 20

	maxCacheBytes = 32 << 20
	// entryBytes estimates the memory of an entry without its data.
	entryBytes = 256
	// defaultSettleTime exceeds the resolution of the timestamps of file systems.
	defaultSettleTime = 2 * time.Second
)

// A contentID changes whenever the content of a file does, because no user can set the time of the last status change.
type contentID struct {
	device, inode uint64
	size          int64
	changed       int64 // The unit is nanoseconds since the Unix epoch.
}

func newContentID(stat *unix.Stat_t) contentID {
	return contentID{device: uint64(stat.Dev), inode: stat.Ino, size: stat.Size, changed: stat.Ctim.Nano()}
}

// A cacheKey selects the tag or the compressed copy of a file.
type cacheKey struct {
	contentID
	isCompressed bool
}

// A cache holds what is expensive to derive from the content of files. It is safe for concurrent use.
type cache struct {
	// settleTime is the age below which a file is not cached, because a further write might keep its contentID.
	settleTime time.Duration
	// compressing and hashingLarge let only one such task run at a time, which bounds the memory and the processor time.
	compressing, hashingLarge sync.Mutex

	mu      sync.Mutex
	entries map[cacheKey][]byte
	bytes   int
}

func newCache() *cache { return &cache{settleTime: defaultSettleTime, entries: map[cacheKey][]byte{}} }

func (c *cache) get(key cacheKey) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries[key]
}

// put stores an entry, and evicts random entries to make room for it.
func (c *cache) put(key cacheKey, data []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[key] != nil {
		return
	}
	c.bytes += entryBytes + len(data)
	for other, evicted := range c.entries {
		if c.bytes <= maxCacheBytes {
			break
		}
		c.bytes -= entryBytes + len(evicted)
		delete(c.entries, other)
	}
	c.entries[key] = data
}

// derive returns the cached entry of a key, or else the result of compute.
func (c *cache) derive(key cacheKey, compute func() ([]byte, error)) ([]byte, error) {
	if data := c.get(key); data != nil {
		return data, nil
	}
	isSettled := c.isSettled(key.contentID)
	data, err := compute()
	if err == nil && isSettled {
		c.put(key, data)
	}
	return data, err
}

func (c *cache) isSettled(id contentID) bool {
	return time.Since(time.Unix(0, id.changed)).Abs() >= c.settleTime
}

// findTag returns a text that depends only on the content of a file, so that all nodes and versions agree on it. A
// large file is hashed in the background, and has the tag "" until then.
func (c *cache) findTag(f *file) (string, error) {
	key := cacheKey{contentID: f.id}
	if f.id.size <= maxAwaitedSize {
		tag, err := c.derive(key, f.computeTag)
		return string(tag), err
	}
	if tag := c.get(key); tag != nil || !c.isSettled(f.id) || !c.hashingLarge.TryLock() {
		return string(tag), nil
	}
	own, err := os.Open(descriptorPath(int(f.Fd()))) // The request closes f.
	if err != nil {
		c.hashingLarge.Unlock()
		return "", err
	}
	large := &file{File: own, id: f.id}
	go func() {
		defer c.hashingLarge.Unlock()
		defer large.Close()
		_, _ = c.derive(key, large.computeTag) // After an error, the next request tries again.
	}()
	return "", nil
}

func (f *file) computeTag() ([]byte, error) {
	hash := xxhash.New()
	_, err := io.Copy(hash, f.newReader())
	return fmt.Appendf(nil, "%x-%016x", f.id.size, hash.Sum64()), err
}

// compress returns the content of a file in the gzip format. The caller must not change the result.
func (c *cache) compress(f *file) ([]byte, error) {
	key := cacheKey{contentID: f.id, isCompressed: true}
	if data := c.get(key); data != nil {
		return data, nil
	}
	c.compressing.Lock()
	defer c.compressing.Unlock()
	return c.derive(key, func() ([]byte, error) {
		var out bytes.Buffer
		w := gzip.NewWriter(&out)
		if _, err := io.Copy(w, f.newReader()); err != nil {
			return nil, err
		}
		err := w.Close()
		return bytes.Clone(out.Bytes()), err // The copy has no spare capacity.
	})
}
