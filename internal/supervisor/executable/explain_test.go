package executable

import (
	"encoding/binary"
	"strings"
	"testing"
)

// elfHead returns the start of a little-endian ELF file for the first architecture that matches.
func elfHead(t *testing.T, matches func(name string) bool) string {
	for machine, name := range architectures {
		if matches(name) {
			head := make([]byte, 20)
			copy(head, elfMagic+"\x02\x01")
			binary.LittleEndian.PutUint16(head[18:], machine)
			return string(head)
		}
	}
	t.Skip("needs a processor with 32-bit and 64-bit programs")
	return ""
}

func TestExplain(t *testing.T) {
	own := ownArchitecture()
	native := elfHead(t, func(name string) bool { return name == own })
	related := elfHead(t, func(name string) bool { return areRelated(name, own) })
	foreign := elfHead(t, func(name string) bool { return name != own && !areRelated(name, own) })
	explainMissing := func(path string) string {
		if path == "/gone" {
			return "it is gone"
		}
		return ""
	}
	for _, tt := range []struct {
		head string
		file File
		want string
	}{
		{head: "\xcf\xfa\xed\xfe\x0c\x00", file: File{IsRunByShell: true}, want: "is a program for macOS"},
		{head: "MZ\x90\x00", file: File{IsRunByShell: true}, want: "is a program for Windows"},
		{head: "MZ=1\n", file: File{IsRunByShell: true}},
		{head: "date\n", file: File{IsRunByShell: true}},
		{head: "date\n", want: "is a script without #!"},
		{head: "#!/bin/sh\n"},
		{head: "#!/usr/bin/env sh\r\n", want: "has Windows line ends"},
		{head: "#! /gone -x\n", want: "the interpreter '/gone' of web cannot be used: it is gone"},
		{head: native, file: File{Loader: "/lib/ld.so"}},
		{head: native, file: File{Loader: "/gone"}, want: "another C library"},
		{head: foreign, want: "this is " + own},
		{head: related},
		{head: related, file: File{HasFailed: true}, want: "this is " + own},
		{head: "PK\x03\x04\x00"},
		{head: "PK\x03\x04\x00", file: File{HasFailed: true}, want: "is not a program"},
		{head: ""},
		{head: "", file: File{HasFailed: true}, want: "is empty"},
	} {
		tt.file.Name, tt.file.Head = "web", []byte(tt.head)
		if got := tt.file.Explain(explainMissing); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%+v: got %q, want %q", tt.file, got, tt.want)
		}
	}
}
