package schedule

import (
	"encoding/base64"
	"time"
)

// HostZone is the time zone of a host, in a form that other hosts can load. The zero value stands for the daemon's own
// time zone.
type HostZone struct {
	// Name is a name from the tz database. It is empty if the host has its zone only as a copied file.
	Name string `json:"name,omitempty"`
	// File is the content of that file in base64. It is only set if Name is empty.
	File string `json:"file,omitempty"`
}

// Load returns the time zone.
func (z HostZone) Load() (*time.Location, error) {
	if z.File == "" {
		return Zone(z.Name)
	}
	data, err := base64.StdEncoding.DecodeString(z.File)
	if err != nil {
		return nil, err
	}
	return time.LoadLocationFromTZData("", data)
}
