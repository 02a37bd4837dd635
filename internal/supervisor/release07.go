package supervisor

// release07Process has the member of a SavedProcess that only release 0.7 writes. It belongs to the format of that
// release's handover, but carries nothing that Files lacks, so no release reads it beside Files.
type release07Process struct {
	FileChanged string `json:"file_changed,omitempty"`
}
