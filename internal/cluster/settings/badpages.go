package settings

// BadPageKey returns the key of the BadPage record of a program.
func BadPageKey(app, program string) Key { return Key{Application: app, Kind: BadPage, Name: program} }

// BadPages returns the BadPage records of all apps, sorted by key.
func (s Set) BadPages() (records []Record) {
	for app := range s.byApplication {
		records = append(records, s.List(app, BadPage)...)
	}
	return sortByKey(records)
}
