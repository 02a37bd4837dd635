package ini

// ParseStored is like Parse, for the copy of a file that the daemon keeps for an app or a set. Releases up to 0.7
// accepted zero bytes and UTF-16 without a byte-order mark. The copies cannot be converted, because a checksum covers
// their bytes.
func ParseStored(name, text string) (*Document, error) {
	d := newDocument()
	d.isStored = true
	if err := d.add(name, text); err != nil {
		return nil, err
	}
	return d, nil
}

// addMissingMark returns a stored copy with the byte-order mark that it lacks if it is in UTF-16.
func addMissingMark(text string) string {
	switch {
	case len(text) > 3 && text[0] != 0 && text[1] == 0:
		return littleEndianMark + text
	case len(text) > 3 && text[0] == 0 && text[1] != 0:
		return bigEndianMark + text
	}
	return text
}

// IsStored reports whether the document was read as ParseStored does.
func (d *Document) IsStored() bool { return d.isStored }
