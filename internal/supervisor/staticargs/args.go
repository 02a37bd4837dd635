package staticargs

import "encoding/json"

// Command is the hidden first argument that makes the daemon's binary run the server.
const Command = "static-server"

// Options describes a server.
type Options struct {
	// Address is the HOST:PORT on which the server listens.
	Address string `json:"address"`
	// AppPath is the path of the app. The server follows no link that leaves it.
	AppPath string `json:"app_path"`
	// Folder is the absolute path of the site.
	Folder string `json:"folder"`
	// Fallback is the page for paths without a file, relative to Folder. It may be empty.
	Fallback string `json:"fallback,omitempty"`
	// PrivateFiles lists the absolute paths of the files with the program's variables, which are never served.
	PrivateFiles []string `json:"private_files,omitempty"`
	// Locations lists the entries of the program's domain as NAME[/PATH]. Each becomes an argument of its own, because
	// Linux limits the length of an argument.
	Locations []string `json:"-"`
}

// Args returns the argument vector with which the daemon's binary runs the server.
func (o Options) Args() []string {
	text, _ := json.Marshal(o) // Encoding strings cannot fail.
	return append([]string{"supvisors", Command, string(text)}, o.Locations...)
}

// Parse is the inverse of Options.Args. args are the arguments after Command. It reports whether they are valid.
func Parse(args []string) (o Options, isValid bool) {
	if len(args) == 0 || json.Unmarshal([]byte(args[0]), &o) != nil {
		return Options{}, false
	}
	o.Locations = args[1:]
	return o, true
}
