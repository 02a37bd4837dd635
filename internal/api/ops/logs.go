package ops

// UnreadNodePrefix begins the text of the log line that stands for a node whose logs are missing or incomplete. Such a
// line has no process name. The reason and a closing parenthesis follow.
const UnreadNodePrefix = "(its logs cannot be read: "
