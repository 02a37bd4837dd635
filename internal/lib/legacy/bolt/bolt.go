package bolt

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

const (
	// headerSize is the size of a page header: id uint64, kind uint16, count uint16, and overflow uint32, which
	// is the number of continuation pages.
	headerSize  = 16
	elementSize = 16
	metaSize    = 64

	branchPage = 1
	leafPage   = 2
	// isBucket is the flag that marks a leaf element as a bucket.
	isBucket = 1

	magic   = 0xED0CDAED
	version = 2

	minPageSize, maxPageSize = 1 << 10, 1 << 16
	// maxPageBytes bounds the size of a page including its overflow pages. The largest value that earlier
	// releases wrote is the usage data of 10,000 programs.
	maxPageBytes = 16 << 20
	// maxDepth bounds the depth of a tree. A deeper valid tree would not fit on any disk.
	maxDepth = 20
)

var native = binary.NativeEndian

// reader holds the state of one pass over a database file.
type reader struct {
	file     io.ReaderAt
	pageSize int64
	// pages is the number of pages in the file.
	pages uint64
	// visited holds the IDs of the pages already read, so that a corrupt file cannot cause a cycle.
	visited map[uint64]struct{}
	// depth is the tree depth of the current page.
	depth int
	found func(bucket string, key, value []byte)
	errs  []error
}

// Read calls found for each key and value in the buckets of the file, in key order. The slices are only valid
// during the call. The returned error describes the parts that could not be read.
func Read(file io.ReaderAt, size int64, found func(bucket string, key, value []byte)) error {
	r := &reader{file: file, visited: map[uint64]struct{}{}, found: found}
	root, err := r.findRoot(size)
	if err != nil {
		return err
	}
	r.walkTree(root, func(id uint64, key, value []byte, flags uint32) {
		if flags&isBucket == 0 {
			r.fail("page %d has a value beside the buckets", id)
			return
		}
		r.walkBucket(id, string(key), value)
	})
	return errors.Join(r.errs...)
}

// fail records an error. Only the first five errors of a file are kept.
func (r *reader) fail(format string, args ...any) {
	if len(r.errs) < 5 {
		r.errs = append(r.errs, fmt.Errorf(format, args...))
	}
}

// findRoot returns the root page of the latest transaction.
func (r *reader) findRoot(size int64) (root uint64, err error) {
	latest, found := uint64(0), false
	tryMetaPage := func(at int64) {
		page := make([]byte, headerSize+metaSize)
		if _, err := r.file.ReadAt(page, at); err != nil {
			return
		}
		m := page[headerSize:]
		sum := fnv.New64a()
		sum.Write(m[:56])
		pageSize := int64(native.Uint32(m[8:]))
		transaction := native.Uint64(m[48:])
		isValid := native.Uint32(m) == magic && native.Uint32(m[4:]) == version && native.Uint64(m[56:]) == sum.Sum64()
		isOlder := found && transaction < latest
		if !isValid || pageSize < minPageSize || pageSize > maxPageSize || isOlder {
			return
		}
		latest = transaction
		found = true
		root, r.pageSize, r.pages = native.Uint64(m[16:]), pageSize, uint64(size/pageSize)
	}
	tryMetaPage(0)
	// The offset of the second meta page depends on the page size. The first meta page may be corrupt, so try
	// every possible size.
	for at := int64(minPageSize); at <= maxPageSize; at *= 2 {
		tryMetaPage(at)
	}
	if !found {
		return 0, errors.New("the database has no valid meta page")
	}
	return root, nil
}

// walkTree calls leaf for each leaf element of the tree whose root is the page id.
func (r *reader) walkTree(id uint64, leaf func(id uint64, key, value []byte, flags uint32)) {
	page, err := r.readPage(id)
	if err != nil {
		r.fail("page %d: %w", id, err)
		return
	}
	r.depth++
	r.walkPage(id, page, leaf)
	r.depth--
}

func (r *reader) readPage(id uint64) ([]byte, error) {
	if _, again := r.visited[id]; again || id >= r.pages || r.depth > maxDepth {
		return nil, errors.New("invalid page reference")
	}
	r.visited[id] = struct{}{}
	head := make([]byte, headerSize)
	if _, err := r.file.ReadAt(head, int64(id)*r.pageSize); err != nil {
		return nil, err
	}
	more := uint64(native.Uint32(head[12:]))
	if native.Uint64(head) != id || more >= r.pages-id || int64(more+1)*r.pageSize > maxPageBytes {
		return nil, errors.New("invalid page header")
	}
	page := make([]byte, int64(more+1)*r.pageSize)
	_, err := r.file.ReadAt(page, int64(id)*r.pageSize)
	return page, err
}

// walkPage calls leaf for each element of a leaf page, or descends into each child of a branch page.
func (r *reader) walkPage(id uint64, page []byte, leaf func(id uint64, key, value []byte, flags uint32)) {
	kind := native.Uint16(page[8:])
	count := int(native.Uint16(page[10:]))
	if kind != branchPage && kind != leafPage || headerSize+count*elementSize > len(page) {
		r.fail("page %d is no part of a tree", id)
		return
	}
	for i := range count {
		element := page[headerSize+i*elementSize:]
		if kind == branchPage {
			r.walkTree(native.Uint64(element[8:]), leaf)
			continue
		}
		// The key begins at an offset from the element itself, and the value follows it.
		begin := uint64(native.Uint32(element[4:]))
		keySize := uint64(native.Uint32(element[8:]))
		valueSize := uint64(native.Uint32(element[12:]))
		if begin+keySize+valueSize > uint64(len(element)) {
			r.fail("page %d: element %d is beyond its end", id, i)
			continue
		}
		data := element[begin : begin+keySize+valueSize]
		leaf(id, data[:keySize], data[keySize:], native.Uint32(element))
	}
}

// walkBucket reports the entries of a bucket. The bucket's value either names the root page of its tree or
// contains its only page inline.
func (r *reader) walkBucket(id uint64, name string, value []byte) {
	// The bucket header consists of root uint64 and sequence uint64.
	const head = 16
	leaf := func(id uint64, key, value []byte, flags uint32) {
		if flags&isBucket == 0 {
			r.found(name, key, value)
		}
	}
	switch {
	case len(value) < head:
		r.fail("page %d has a truncated bucket", id)
	case native.Uint64(value) != 0:
		r.walkTree(native.Uint64(value), leaf)
	case len(value) < head+headerSize || native.Uint16(value[head+8:]) != leafPage:
		r.fail("page %d has a bucket without a page", id)
	default:
		r.walkPage(id, value[head:], leaf)
	}
}
