package ini

import "encoding/json"

// savedDocument is the JSON form of a Packed. Each section is a row without a key, followed by its options.
type savedDocument struct {
	Included []string   `json:"included,omitempty"`
	Files    []string   `json:"files"`
	Rows     []savedRow `json:"rows"`
}

type savedRow struct {
	Section string `json:"s,omitempty"`
	Key     string `json:"k,omitempty"`
	Text    string `json:"t,omitempty"`
	File    int    `json:"f,omitempty"` // File is an index into savedDocument.Files.
	Line    int    `json:"l,omitempty"`
}

// MarshalJSON encodes the document, so that the new binary sees the same configuration after an in-place
// upgrade. Skipped includes are omitted.
func (p *Packed) MarshalJSON() ([]byte, error) {
	d := savedDocument{Included: p.included}
	index := map[string]int{}
	for l := range p.lines {
		file, known := index[l.pos.File]
		if !known {
			file = len(d.Files)
			index[l.pos.File] = file
			d.Files = append(d.Files, l.pos.File)
		}
		row := savedRow{Key: l.key, Text: l.text, File: file, Line: l.pos.Line}
		if l.key == "" {
			row.Section = l.section
		}
		d.Rows = append(d.Rows, row)
	}
	return json.Marshal(d)
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *Packed) UnmarshalJSON(data []byte) error {
	var d savedDocument
	if err := json.Unmarshal(data, &d); err != nil {
		return err
	}
	*p = Packed{included: d.Included}
	for _, r := range d.Rows {
		if r.Key == "" {
			r.Text = r.Section
		}
		var file string
		if r.File >= 0 && r.File < len(d.Files) {
			file = d.Files[r.File]
		}
		p.add(r.Key, r.Text, Position{File: file, Line: r.Line})
	}
	return nil
}
