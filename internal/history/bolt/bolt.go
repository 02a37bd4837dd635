// Package bolt reads the databases in which earlier releases kept the event log, the agreements and the usage of the programs. It trusts no byte of them: a
// damaged file gives what can be read of it.
//
// A file is an array of pages. Pages 0 and 1 are metas, written in turn: the valid one of the later transaction counts. It names the root of a tree of branch
// and leaf pages. The leaves have the buckets, each of which is such a tree, or a single page in the place of its value.
package bolt

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

const (
	headerSize  = 16 // of a page: id uint64, kind uint16, count uint16, overflow uint32, the number of pages that continue it
	elementSize = 16
	metaSize    = 64

	branchPage = 1
	leafPage   = 2
	isBucket   = 1 // flag of an element of a leaf

	magic   = 0xED0CDAED
	version = 2

	minPageSize, maxPageSize = 1 << 10, 1 << 16
	// largest bounds a page with all that continue it, in bytes. The largest value that was ever written is the usage of 10,000 programs.
	largest = 16 << 20
	// deepest bounds a tree. One with more levels than that has more pages than any disk.
	deepest = 20
)

var native = binary.NativeEndian

// reader goes through a file.
type reader struct {
	file     io.ReaderAt
	pageSize int64
	pages    uint64              // in the file
	met      map[uint64]struct{} // each page is read once
	depth    int                 // of the page that is read
	found    func(bucket string, key, value []byte)
	failed   []error
}

// Read calls found with all that is in the buckets of the file, in the order of their keys, which are valid during the call. The error tells what of it cannot be read.
func Read(file io.ReaderAt, size int64, found func(bucket string, key, value []byte)) error {
	r := &reader{file: file, met: map[uint64]struct{}{}, found: found}
	root, err := r.root(size)
	if err != nil {
		return err
	}
	r.tree(root, func(id uint64, key, value []byte, flags uint32) {
		if flags&isBucket == 0 {
			r.fail("page %d has a value beside the buckets", id)
			return
		}
		r.bucket(id, string(key), value)
	})
	return errors.Join(r.failed...)
}

// fail notes what is wrong. Many errors of one file say no more than some.
func (r *reader) fail(format string, args ...any) {
	if len(r.failed) < 5 {
		r.failed = append(r.failed, fmt.Errorf(format, args...))
	}
}

// root returns the root page of the latest transaction.
func (r *reader) root(size int64) (root uint64, err error) {
	latest, found := uint64(0), false
	look := func(at int64) {
		page := make([]byte, headerSize+metaSize)
		if _, err := r.file.ReadAt(page, at); err != nil {
			return
		}
		m := page[headerSize:]
		sum := fnv.New64a()
		sum.Write(m[:56])
		pageSize := int64(native.Uint32(m[8:]))
		transaction := native.Uint64(m[48:])
		if native.Uint32(m) != magic || native.Uint32(m[4:]) != version || native.Uint64(m[56:]) != sum.Sum64() ||
			pageSize < minPageSize ||
			pageSize > maxPageSize || found && transaction < latest {
			return
		}
		latest = transaction
		found = true
		root, r.pageSize, r.pages = native.Uint64(m[16:]), pageSize, uint64(size/pageSize)
	}
	look(0)
	for at := int64(minPageSize); at <= maxPageSize; at *= 2 { // how long the first page is, only a valid one tells
		look(at)
	}
	if !found {
		return 0, errors.New("it has no valid head")
	}
	return root, nil
}

// tree calls leaf with each element of the leaves below a page.
func (r *reader) tree(id uint64, leaf func(id uint64, key, value []byte, flags uint32)) {
	page, err := r.page(id)
	if err != nil {
		r.fail("page %d: %w", id, err)
		return
	}
	r.depth++
	r.elements(id, page, leaf)
	r.depth--
}

func (r *reader) page(id uint64) ([]byte, error) {
	if _, again := r.met[id]; again || id >= r.pages || r.depth > deepest {
		return nil, errors.New("it cannot be here")
	}
	r.met[id] = struct{}{}
	head := make([]byte, headerSize)
	if _, err := r.file.ReadAt(head, int64(id)*r.pageSize); err != nil {
		return nil, err
	}
	more := uint64(native.Uint32(head[12:]))
	if native.Uint64(head) != id || more >= r.pages-id || int64(more+1)*r.pageSize > largest {
		return nil, errors.New("it is something else")
	}
	page := make([]byte, int64(more+1)*r.pageSize)
	_, err := r.file.ReadAt(page, int64(id)*r.pageSize)
	return page, err
}

// elements goes through a page of a tree.
func (r *reader) elements(id uint64, page []byte, leaf func(id uint64, key, value []byte, flags uint32)) {
	kind := native.Uint16(page[8:])
	count := int(native.Uint16(page[10:]))
	if kind != branchPage && kind != leafPage || headerSize+count*elementSize > len(page) {
		r.fail("page %d is no part of a tree", id)
		return
	}
	for i := range count {
		element := page[headerSize+i*elementSize:]
		if kind == branchPage {
			r.tree(native.Uint64(element[8:]), leaf)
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

// bucket goes through a bucket: its value tells the root of its tree, or is followed by its only page.
func (r *reader) bucket(id uint64, name string, value []byte) {
	const head = 16 // root uint64, sequence uint64
	leaf := func(id uint64, key, value []byte, flags uint32) {
		if flags&isBucket == 0 {
			r.found(name, key, value)
		}
	}
	switch {
	case len(value) < head:
		r.fail("page %d has half a bucket", id)
	case native.Uint64(value) != 0:
		r.tree(native.Uint64(value), leaf)
	case len(value) < head+headerSize || native.Uint16(value[head+8:]) != leafPage:
		r.fail("page %d has a bucket without a page", id)
	default:
		r.elements(id, value[head:], leaf)
	}
}
