// node-redis against the gateway at REDIS_PORT.
const assert = require('node:assert/strict');
const { createClient, WatchError } = require('redis');

async function main() {
    const url = `redis://127.0.0.1:${process.env.REDIS_PORT}/2`;
    const client = createClient({ url, name: 'node' });
    const other = client.duplicate();
    await Promise.all([client.connect(), other.connect()]);

    assert.equal(await client.set('session', 'abc', { EX: 100, NX: true }), 'OK');
    assert.equal(await client.get('session'), 'abc');
    await client.hSet('user', { name: 'Ada', visits: 1 });
    const replies = await client.multi().hIncrBy('user', 'visits', 2).del('session').exec();
    assert.deepEqual(replies, [3, 1]);
    assert.deepEqual({ ...(await client.hGetAll('user')) }, { name: 'Ada', visits: '3' });
    const script = "return redis.call('hget', KEYS[1], 'name')";
    assert.equal(await client.eval(script, { keys: ['user'] }), 'Ada');

    const keys = new Set();
    for await (const key of client.scanIterator()) keys.add(key);
    assert.deepEqual([...keys], ['user']);

    await client.watch('user');
    await other.del('user');
    await assert.rejects(client.multi().set('user', 'x').exec(), WatchError);
    await Promise.all([client.quit(), other.quit()]);
    console.log('done');
}

main();
