package settings

// BadPageKey returns the key of the BadPage record of a program.
func BadPageKey(app, program string) Key { return Key{Application: app, Kind: BadPage, Name: program} }
