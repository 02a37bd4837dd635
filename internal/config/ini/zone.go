package ini

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// LocalTime returns the time zone that libc would use for this process, for assignment to time.Local. Unlike
// package time, it supports TZDIR and POSIX zone strings such as JST-9.
func LocalTime() *time.Location {
	name := strings.TrimPrefix(os.Getenv("TZ"), ":")
	if name == "" {
		return time.Local
	}
	if dir := os.Getenv("TZDIR"); dir != "" && !filepath.IsAbs(name) {
		if data, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
			if zone, err := time.LoadLocationFromTZData(name, data); err == nil {
				return zone
			}
		}
	}
	// Package time also falls back to UTC if it finds no zone file for TZ.
	if time.Local.String() == "UTC" {
		return posixZone(name)
	}
	return time.Local
}

// posixZone returns the zone for a POSIX TZ string such as EST5EDT,M3.2.0,M11.1.0, or UTC if the string is
// invalid. A TZif file ends with such a string for the times after its last transition, so posixZone builds a
// TZif file without transitions and parses that.
func posixZone(rules string) *time.Location {
	header := make([]byte, 20+6*4)
	copy(header, "TZif2")
	// The version 1 data block is empty.
	file := append([]byte{}, header...)
	// The version 2 block has one local time type, whose abbreviation takes four bytes.
	binary.BigEndian.PutUint32(header[36:], 1)
	binary.BigEndian.PutUint32(header[40:], 4)
	file = append(file, header...)
	// The local time type has UTC offset 0, no daylight saving time, and abbreviation index 0.
	file = append(file, 0, 0, 0, 0, 0, 0)
	file = append(file, "UTC\x00\n"+rules+"\n"...)
	zone, err := time.LoadLocationFromTZData(rules, file)
	if err != nil {
		return time.UTC
	}
	return zone
}
