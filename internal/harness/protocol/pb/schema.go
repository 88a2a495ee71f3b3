package pb

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// Schema holds the names of the fields of each type of message. A field that is a message has the name of its type.
type Schema map[string]map[Number]string

// Names returns TYPE.FIELD for each field that is set in a message or in those inside it. One that the schema lacks is
// named by its number.
func (s Schema) Names(kind string, m Message) (names []string) {
	m.scan(func(number Number, _ protowire.Type, data []byte) {
		switch name := s[kind][number]; {
		case string(data) == "\x00": // Some encoders send what is zero or empty.
		case name == "":
			names = append(names, fmt.Sprint(kind, ".", number))
		case s[name] != nil:
			content, _ := protowire.ConsumeBytes(data)
			names = append(names, s.Names(name, Message(content))...)
		default:
			names = append(names, kind+"."+name)
		}
	})
	return names
}
