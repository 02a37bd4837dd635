package static

import "github.com/supvisors/supvisors/internal/supervisor/staticargs"

// Command lasts until package entrypoint uses the new name.
const Command = staticargs.Command
