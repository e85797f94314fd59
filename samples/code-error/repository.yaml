# The repository of basket. `age` is in minutes, and an edit replaces one text of a file.
name: acme/basket
commits:
  - {id: c41d7e0b58a2f6913de47c05ab1f82d6e93c7a41, title: Update the receipt footer, author: travel-dev, age: 25}
  - id: 9f3c2ab7104e8d5c63b9a0f2e71d48c5b6a39e07
    title: Simplify coupon discounts
    author: travel-dev
    age: 170
    edit: ["coupon_value(coupon, subtotal)", 'subtotal * coupon["percent"] // 100']
  - {id: 5be80d4c9a7f21e3b06d58a4c17f9e2b3d80c6f5, title: Log the order ID on retries, author: travel-dev, age: 305}
files:
  src/basket/pricing.py: |
    """Prices and discounts."""

    MAX_DISCOUNT = 5000


    def discount(coupon, subtotal):
        """Returns the discount in cents."""
        amount = subtotal * coupon["percent"] // 100
        return min(amount, MAX_DISCOUNT)
  src/basket/cart.py: |
    from .pricing import discount


    def total(cart):
        """Returns the price in cents."""
        subtotal = sum(item.price for item in cart.items)
        return subtotal - discount(cart.coupon, subtotal)
  src/basket/api.py: |
    from flask import Flask, request

    from .cart import total
    from .orders import Order, load_cart

    app = Flask("basket")


    @app.post("/orders")
    def create_order():
        cart = load_cart(request)
        order = Order(cart, total(cart))
        return order.save(), 201
