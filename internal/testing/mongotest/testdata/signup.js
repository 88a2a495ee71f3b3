// An Express service that only a unique index guards. With AWAIT=1 it listens once Mongoose has built that.
const express = require('express');
const mongoose = require('mongoose');

const DUPLICATE_KEY = 11000;
const User = mongoose.model('User', new mongoose.Schema({ email: { type: String, unique: true } }));

async function signUp() {
  try {
    await User.create({ email: 'ada@example.com' });
    return 201;
  } catch (error) {
    if (error.code === DUPLICATE_KEY) return 409;
    throw error;
  }
}

async function main() {
  await mongoose.connect(`${process.env.MONGODB_URI}/shop`);
  if (process.env.AWAIT) await User.init();
  express().post('/users', async (_, res) => res.sendStatus(await signUp())).listen(3000);
}
main();
