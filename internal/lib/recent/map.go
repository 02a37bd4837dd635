package recent

import (
	"container/list"
	"sync"
)

// Limit is the number of entries that a Map holds.
const Limit = 4096

// A Map keeps the Limit entries that were stored or loaded last. It is safe for concurrent use, and the zero value is
// empty.
type Map[K comparable, V any] struct {
	mu    sync.Mutex
	byKey map[K]*list.Element
	byUse list.List // byUse holds values of type entry, the most recently used first.
}

type entry[K comparable, V any] struct {
	key   K
	value V
}

// Load returns the value of a key, and reports whether the map has one.
func (m *Map[K, V]) Load(key K) (value V, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.byKey[key]
	if e == nil {
		return value, false
	}
	m.byUse.MoveToFront(e)
	return e.Value.(entry[K, V]).value, true
}

// Get returns the value of a key, or the zero value.
func (m *Map[K, V]) Get(key K) V {
	value, _ := m.Load(key)
	return value
}

// Store sets the value of a key. A full map drops the entry that has been unused for longest.
func (m *Map[K, V]) Store(key K, value V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.byKey == nil {
		m.byKey = map[K]*list.Element{}
	}
	m.remove(key)
	m.byKey[key] = m.byUse.PushFront(entry[K, V]{key: key, value: value})
	if len(m.byKey) > Limit {
		m.remove(m.byUse.Back().Value.(entry[K, V]).key)
	}
}

// LoadAndDelete is like Load, but also removes the entry.
func (m *Map[K, V]) LoadAndDelete(key K) (value V, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.remove(key)
}

func (m *Map[K, V]) remove(key K) (value V, ok bool) {
	e := m.byKey[key]
	if e == nil {
		return value, false
	}
	delete(m.byKey, key)
	return m.byUse.Remove(e).(entry[K, V]).value, true
}

// Snapshot returns a copy of the entries.
func (m *Map[K, V]) Snapshot() map[K]V {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[K]V, len(m.byKey))
	for key, e := range m.byKey {
		all[key] = e.Value.(entry[K, V]).value
	}
	return all
}
