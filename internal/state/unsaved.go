package state

import "encoding/json"

// unsavedFile holds both versions of a file whose latest content could not be written.
type unsavedFile struct{ onDisk, inMemory []byte }

// recordUnsaved notes that data is only in memory. The caller must hold f.mu.
func (f *Folder) recordUnsaved(name string, data []byte) {
	onDisk, _ := readRegular(f.Path(name)) // The next daemon would get nothing from an unreadable file either.
	f.unsaved.Store(name, unsavedFile{onDisk: onDisk, inMemory: data})
}

// IsUnsaved reports whether the latest content of the named file is only in memory. It never blocks.
func (f *Folder) IsUnsaved(name string) bool {
	_, isUnsaved := f.unsaved.Load(name)
	return isUnsaved
}

// LoadUnsaved decodes both versions of a file whose latest content is only in memory, so that the caller can find the
// changes that a restart would lose. It leaves both structs unchanged if the file is up to date. It never blocks.
func (f *Folder) LoadUnsaved(name string, onDisk, inMemory any) {
	value, isUnsaved := f.unsaved.Load(name)
	if !isUnsaved {
		return
	}
	file := value.(unsavedFile)
	_ = json.Unmarshal(file.onDisk, onDisk) // A missing or damaged file counts as empty.
	_ = json.Unmarshal(file.inMemory, inMemory)
}

// LoadStored decodes what the named file has on disk, even if a later content is in memory. A missing or damaged file
// counts as empty.
func (f *Folder) LoadStored(name string, into any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	data, _ := readRegular(f.Path(name))
	_ = json.Unmarshal(data, into)
}
