package disk

import "errors"

// ErrInUse means that another process has locked a file or directory.
var ErrInUse = errors.New("in use by another process")
