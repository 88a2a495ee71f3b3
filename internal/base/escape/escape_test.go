package escape

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestControlCharactersBecomeVisible(t *testing.T) {
	const text = "é<\x1b[31m\n\xff\u202e\u009b"
	assert.Equal(t, `é<\x1b[31m\n\xff\u202e\u009b`, Line(text))
	assert.Equal(t, Line(text), Line(Line(text)))
	assert.Equal(t, "a\n\tb\\r", Text("a\n\tb\r"))
	assert.Equal(t, `&lt;a&gt;\x00\uffff`, XML("<a>\x00\uffff"))
}

func TestCommand(t *testing.T) {
	assert.Equal(t, `simrun --set ttl=3s 'my file' '$HOME' '' 'it'"'"'s' $'a\n\'b'`,
		Command("simrun", "--set", "ttl=3s", "my file", "$HOME", "", "it's", "a\n'b"))
}
