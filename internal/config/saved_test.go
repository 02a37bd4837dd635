package config

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

// TestSave checks that a configuration survives a JSON round trip, even if its files change in between.
func TestSave(t *testing.T) {
	dir := t.TempDir()
	path, other := filepath.Join(dir, "main.conf"), filepath.Join(dir, "more.conf")
	for file, text := range map[string]string{
		path:  "[supervisord]\nidentifier=x\n[include]\nfiles=more.conf\n[program:a]\ncommand=/bin/a %(here)s\nnumprocs=2\nprocess_name=a%(process_num)d\n",
		other: "[program:b]\ncommand=b\nenvironment=A=\"1\",\n  B=\"two\"\n[eventlistener:l]\nevents=TICK\ncommand=l\n",
	} {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	read, err := Load(path, Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(read.Save())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(other); err != nil {
		t.Fatal(err)
	}
	var saved Saved
	if err := json.Unmarshal(text, &saved); err != nil {
		t.Fatal(err)
	}
	restored, err := Restore(saved, path, Flags{})
	if err != nil {
		t.Fatal(err)
	}
	if c := Diff(read, restored); len(c.Added)+len(c.Changed)+len(c.Removed) > 0 {
		t.Errorf("differs: %+v", c)
	}
	if !reflect.DeepEqual(read.Groups, restored.Groups) ||
		!reflect.DeepEqual(read.Supervisord, restored.Supervisord) ||
		!reflect.DeepEqual(read.Included, restored.Included) {
		t.Errorf("got\n%+v\nwant\n%+v", restored, read)
	}
	if more, err := restored.WithNumprocs("a", 3); err != nil || len(more.Groups) != 3 {
		t.Errorf("it cannot be changed: %v", err)
	}
}
