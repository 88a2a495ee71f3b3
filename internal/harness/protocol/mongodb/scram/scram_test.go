package scram

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExampleOfRFC7677(t *testing.T) {
	const (
		nonces = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
		final  = "c=biws," + nonces + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
	)
	x, answer, err := Begin(SHA256, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO")
	require.NoError(t, err)
	require.Equal(t, nonces+",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", answer)

	answer, err = x.Finish(final, slices.Values([]string{"pen", "pencil"}), Keys{})
	require.NoError(t, err)
	require.Equal(t, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", answer)

	_, err = x.Finish(final, slices.Values([]string{"pen"}), Keys{})
	require.ErrorIs(t, err, ErrUnknownPassword)
	_, err = x.Finish("c=biws", nil, Keys{})
	require.ErrorIs(t, err, ErrMalformed)
	_, _, err = Begin(SHA1, "user")
	require.ErrorIs(t, err, ErrMalformed)
}
