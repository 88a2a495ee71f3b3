package mongodb

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
)

func TestObjectIDAsAFencingToken(t *testing.T) {
	advances := func(comparison, operator string, old, token any) bool {
		after := document.Of("fence", token)
		s := dialect.Statement{Verb: dialect.Update, Filter: document.Of("fence", document.Of(comparison, token))}
		s.Change = document.Of(operator, after)
		return advancesObjectID(s, document.Of("fence", old), after)
	}
	first, second := bson.ObjectID{1}, bson.ObjectID{2}
	require.True(t, advances("$lt", "$set", first, second))
	require.True(t, advances("$ne", "$max", first, second))
	require.False(t, advances("$ne", "$set", first, second))
	require.False(t, advances("$lte", "$set", first, first))
	require.False(t, advances("$lt", "$set", 1, 2))
}
