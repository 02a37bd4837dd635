package doctor

import "testing"

// An image such as squashfs reports neither free blocks nor free inodes.
func TestReadOnlyDiskIsNotFull(t *testing.T) {
	image := func(string) (space, error) { return space{size: 1 << 20, inodes: 10, isReadOnly: true}, nil }
	if found, _ := checkDisks([]string{"/image/tmp"}, image); len(found) > 0 {
		t.Errorf("a read-only image has the problems %+v", found)
	}
}
